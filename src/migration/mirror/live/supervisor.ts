/**
 * The work of a mirror that concerns the whole cluster: topics, settings, group offsets and the end of a promotion. The
 * live broker with the lowest id does it. Two brokers may overlap for a moment, so every step can be repeated.
 */
import { ErrorCode } from '../../../../protocol';
import type { MirrorContext } from '../../../broker/mirrors';
import type { Cluster } from '../../../client/cluster';
import { ResourceType } from '../../../config/config-entry';
import {
  MIRROR_GENERATION,
  MIRROR_NAME,
  MIRROR_PARTITION_KEY,
  MIRROR_SOURCE_TOPIC_ID,
  MIRROR_STATE,
  mirrorPartitionKey,
  mirrorSecretKeys,
} from '../../../config/mirror-config';
import { readGroups } from '../../common/groups';
import type { SyncStatus } from '../../common/status';
import { ownClient } from './clients';
import { alteration, CHANGES_PER_REQUEST, type Change, type Definition } from './definition';
import { GroupSync, type LastSeen } from './group-sync';
import { problemOf } from './problems';
import type { Timers } from './timers';
import { syncTopics } from './topic-sync';

const ROUND_PAUSE_MS = 1_000;
const PROMOTION_PAUSE_MS = 100;
/** A group that cannot be written must not prevent a promotion for ever. */
const FINAL_SYNCS_MAX = 5;
/** A setting's value has at most 32,767 bytes. */
const LISTED_MAX = 10;
const LISTED_LENGTH_MAX = 200;

type Report = Omit<Required<SyncStatus>, 'ageMs' | 'error' | 'generation'>;

const NO_REPORT: Report = {
  problems: [],
  skippedKeys: [],
  unmatched: [],
  partitionCount: 0,
  groupCount: 0,
  offsetsChecksum: 0,
  groupsBehind: [],
  groupsAhead: [],
  groupsRewound: [],
  groupsInSource: [],
};

function clipped(list: readonly string[]): readonly string[] {
  const first = list.slice(0, LISTED_MAX).map((text) => text.slice(0, LISTED_LENGTH_MAX));
  return list.length > LISTED_MAX ? [...first, `and ${list.length - LISTED_MAX} more`] : first;
}

export class Supervisor {
  /** Rounds that have failed. */
  errorCount = 0;
  readonly #here: Cluster;
  readonly #groupSync: GroupSync;
  readonly #generation: number;
  #report = NO_REPORT;
  #reportedAtMs = -1;
  #finalSyncCount = 0;
  #error: string | null = null;

  constructor(
    private readonly context: MirrorContext,
    private readonly definition: Definition,
    private readonly source: Cluster | Error,
    private readonly timers: Timers,
    private readonly lastSeen: LastSeen,
  ) {
    this.#here = ownClient(context, timers);
    this.#groupSync = new GroupSync(context.services, this.#here, lastSeen);
    this.#generation = Number(definition.settings.get(MIRROR_GENERATION));
    void this.#run();
  }

  /** null if another broker does this work. */
  get status(): SyncStatus | null {
    if (!this.#isResponsible) return null;
    const report = this.#report;
    return {
      ...report,
      generation: this.#generation,
      ageMs: this.#reportedAtMs < 0 ? -1 : Math.ceil(this.timers.nowMs() - this.#reportedAtMs),
      error: this.#error,
      problems: clipped(report.problems),
      skippedKeys: clipped(report.skippedKeys),
      unmatched: clipped(report.unmatched),
      groupsBehind: clipped(report.groupsBehind),
      groupsAhead: clipped(report.groupsAhead),
      groupsRewound: clipped(report.groupsRewound),
      groupsInSource: clipped(report.groupsInSource),
    };
  }

  /** Topics and groups that cannot be copied, and a failed last round. */
  get problemCount(): number {
    return this.#isResponsible ? this.#report.problems.length + Number(this.#error !== null) : 0;
  }

  close(): void {
    this.#here.destroy();
  }

  get #isResponsible(): boolean {
    const { metadata, nodeId } = this.context.services;
    const { brokers } = metadata.image;
    return brokers.has(nodeId) && [...brokers.keys()].every((id) => id >= nodeId || metadata.isOffline(id));
  }

  async #run(): Promise<void> {
    const { context, definition, timers } = this;
    const isPromoting = definition.settings.get(MIRROR_STATE) === 'promoting';
    for (;;) {
      const startedMs = timers.nowMs();
      try {
        if (!this.#isResponsible) this.lastSeen.groups = [];
        else await (isPromoting ? this.#finishPromotion() : this.#sync(startedMs));
        this.#error = null;
      } catch (error) {
        const problem = problemOf(error);
        if (this.#error === null && !timers.isClosed)
          context.logger.warn(`Mirror ${definition.name}: ${problem}`);
        this.#error = problem;
        this.errorCount++;
        if (!(this.source instanceof Error)) this.source.rotate();
      }
      // With many topics and groups, the rounds take at most half of the time.
      const busyMs = this.#error === null ? timers.nowMs() - startedMs : 0;
      await timers.pause(isPromoting ? PROMOTION_PAUSE_MS : Math.max(ROUND_PAUSE_MS, busyMs));
    }
  }

  async #sync(startedMs: number): Promise<void> {
    const { context, definition, source } = this;
    if (source instanceof Error) throw source;
    const { metadata } = context.services;
    const { followed, ...topics } = await syncTopics(source, metadata, definition);
    const { groups, problems: unread } = await readGroups(source, definition.list('groups'), (name) =>
      followed.has(name),
    );
    if (this.timers.isClosed) return;
    this.lastSeen.groups = groups;
    const { rewinds, ...offsets } = await this.#groupSync.sync(groups, definition.settings);
    // A group with a problem may not have been read.
    const recorded = offsets.problems.length > 0 ? [] : this.#keysWhere((kind) => kind === 'rewound');
    const changes = new Map([
      ...recorded,
      ...rewinds,
      ...this.#keysWhere((_kind, topicId) => !metadata.image.topicsById.has(topicId)),
    ]);
    await definition.record([...changes].filter(([key, value]) => definition.settings.get(key) !== value));
    const lasting = [...topics.problems, ...unread];
    const problems = [...lasting, ...offsets.problems];
    for (const problem of clipped(lasting.filter((one) => !this.#report.problems.includes(one))))
      context.logger.warn(`Mirror ${definition.name}: ${problem}`);
    this.#report = { ...topics, ...offsets, problems };
    this.#reportedAtMs = startedMs;
  }

  /** Deletions of what was recorded about partitions. */
  #keysWhere(isObsolete: (kind: string, topicId: string) => boolean): Change[] {
    return [...this.definition.settings.keys()]
      .filter((key) => {
        const [, kind, topicId] = MIRROR_PARTITION_KEY.exec(key) ?? [];
        return kind !== undefined && isObsolete(kind, topicId!);
      })
      .map((key) => [key, null]);
  }

  /** Opens the topics to clients once all their partitions are sealed. */
  async #finishPromotion(): Promise<void> {
    const { context, definition } = this;
    const { settings, topics } = definition;
    const isSealed = topics.every(({ id, partitions }) =>
      partitions.every(({ index }) => settings.has(mirrorPartitionKey('sealed', id, index))),
    );
    if (!isSealed) return;
    // Offsets that were clamped can move up to the final end of the copy.
    const { problems } = await this.#groupSync.sync(this.lastSeen.groups, settings);
    if (problems.length > 0 && ++this.#finalSyncCount < FINAL_SYNCS_MAX) return;
    for (const problem of clipped(problems))
      context.logger.warn(
        `Mirror ${definition.name} is promoted without the last offsets of a group. ${problem}`,
      );
    this.lastSeen.groups = [];
    const release: readonly Change[] = [
      [MIRROR_NAME, null],
      [MIRROR_SOURCE_TOPIC_ID, null],
    ];
    for (let from = 0; from < topics.length; from += CHANGES_PER_REQUEST) {
      const some = topics.slice(from, from + CHANGES_PER_REQUEST);
      const results = await definition.alter(
        some.map(({ name }) => alteration(ResourceType.topic, name, release)),
      );
      if (results.some(({ errorCode }) => errorCode !== ErrorCode.NONE)) return;
    }
    const secrets = mirrorSecretKeys.map((key): Change => [key, null]);
    await definition.record([
      ...this.#keysWhere((kind) => kind !== 'sealed' && kind !== 'stopped'),
      ...secrets,
      [MIRROR_STATE, 'promoted'],
    ]);
    context.logger.info(`Mirror ${definition.name} is promoted: clients can write to its topics`);
  }
}
