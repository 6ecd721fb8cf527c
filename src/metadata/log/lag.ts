/**
 * What this broker's metadata image lacks, according to the other nodes
 * (docs/internals/decisions/0035-old-metadata.md). A node reports each change as soon as it applies it or hears of it.
 * Links keep their order, so the report precedes every vote, entry and request that could depend on the change.
 */
import { json, peerNotice } from '../../cluster/peer-message';
import type { PeerIdentity, Peers } from '../../cluster/types';
import type { MonotonicClock, Timer } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import type { HistoryDispute } from './history-dispute';
import { ANY_TOPIC, GROUP_SETTINGS, type ImageDelta, TOPICS_AND_SETTINGS } from './machine';

/** An image that ends before `endOffset` may lack the last change of `subject`: see `ImageDelta.lastChanges`. */
type Change = readonly [subject: string, endOffset: number];

/** The metadata offsets of the last changes that the sender knows of: all after a new contact, and then the new ones. */
const changesNotice = peerNotice({
  name: 'metadata.changes',
  body: json<readonly Change[]>(),
});

/** Above this limit, the earliest deletion is recorded for `ANY_TOPIC`. */
const SUBJECTS_MAX = 100;
const SUBJECT_LENGTH_MAX = 255;
/** A lag normally ends within a round trip. After this time, the controller is asked whether it is real. */
const CHECK_MS = 1_000;

export interface MetadataLag {
  /** Topics or settings have changed in a way that the image does not show yet. */
  readonly isBehind: boolean;
  readonly hasMissedGroupSettings: boolean;
  /** Whether the topic of this name in the image may have been deleted, so that the name now means another one. */
  hasMissedDeletionOf(topicName: string): boolean;
  /** Whether the image has a deletion of this name, and no node can have acted on a later topic with that name. */
  hasFinalDeletionOf(topicName: string): boolean;
}

/** The image of a single broker is always the newest. */
export const SINGLE_BROKER_LAG: MetadataLag = {
  isBehind: false,
  hasMissedGroupSettings: false,
  hasMissedDeletionOf: () => false,
  hasFinalDeletionOf: () => true,
};

export interface ReportedLagOptions {
  readonly clock: MonotonicClock;
  readonly logger: Logger;
  readonly peers: Pick<Peers, 'onTold' | 'peers' | 'tell'>;
  readonly dispute: Pick<HistoryDispute, 'isRejected' | 'isSuspected'>;
  /** See `BrokerMetadata`. It is not called before `start`. */
  readonly catchUp: (timeoutMs: number, done: (isNewest: boolean) => void) => void;
}

export class ReportedLag implements MetadataLag {
  readonly #options: ReportedLagOptions;
  /** The end offset of each subject. */
  readonly #changes = new Map<string, number>();
  /** By node id, the boot id of the last process that has reported. */
  readonly #reporters = new Map<number, string>();
  /** Of this broker's image. */
  #endOffset = 0;
  #timer: Timer | null = null;
  #isRunning = false;
  #hasWarned = false;

  /** Must be called before the first contact, whose report would be missed. */
  constructor(options: ReportedLagOptions) {
    this.#options = options;
    changesNotice.handle(options.peers, (changes, { bootId, nodeId }) => {
      if (!changes.every(isChange)) throw new TypeError('invalid metadata changes');
      this.#reporters.set(nodeId, bootId);
      this.#note(changes);
    });
  }

  start(): void {
    this.#isRunning = true;
    this.#watch();
  }

  close(): void {
    this.#isRunning = false;
    this.#timer?.cancel();
  }

  get isBehind(): boolean {
    return this.#lacks(TOPICS_AND_SETTINGS);
  }

  get hasMissedGroupSettings(): boolean {
    return this.#lacks(GROUP_SETTINGS);
  }

  hasMissedDeletionOf(topicName: string): boolean {
    return this.#lacks(topicName) || this.#lacks(ANY_TOPIC);
  }

  hasFinalDeletionOf(topicName: string): boolean {
    if (this.isBehind || this.#options.dispute.isSuspected || !this.#changes.has(topicName)) return false;
    return [...this.#options.peers.peers()].every(
      ({ identity }) => this.#reporters.get(identity.nodeId) === identity.bootId,
    );
  }

  /** Must be called before anything acts on the new image. */
  onImage(endOffset: number, { lastChanges }: Pick<ImageDelta, 'lastChanges'>): void {
    this.#endOffset = endOffset;
    this.#note([...lastChanges]);
  }

  onPeerUp({ nodeId }: PeerIdentity): void {
    changesNotice.send(this.#options.peers, nodeId, [...this.#changes]);
  }

  /** The offsets of two histories cannot be compared, so a rejected image may lack any change that was ever reported. */
  #lacks(subject: string): boolean {
    return this.#endsBefore(subject) || (this.#options.dispute.isRejected && this.#changes.has(subject));
  }

  #endsBefore(subject: string): boolean {
    return (this.#changes.get(subject) ?? 0) > this.#endOffset;
  }

  #note(changes: readonly Change[]): void {
    const news = changes.filter((change) => this.#maybeRecord(change));
    if (news.length > 0) {
      const { peers } = this.#options;
      const send = changesNotice.prepare(peers, news);
      for (const { identity } of peers.peers()) send(identity.nodeId);
    }
    this.#watch();
  }

  #maybeRecord([subject, endOffset]: Change): boolean {
    const changes = this.#changes;
    const coveredOffset = isTopicName(subject) ? (changes.get(ANY_TOPIC) ?? 0) : 0;
    if (endOffset <= Math.max(changes.get(subject) ?? 0, coveredOffset)) return false;
    changes.set(subject, endOffset);
    while (changes.size > SUBJECTS_MAX) {
      const [name, offset] = [...changes]
        .filter(([one]) => isTopicName(one))
        .reduce((earliest, one) => (one[1] < earliest[1] ? one : earliest));
      changes.delete(name);
      changes.set(ANY_TOPIC, Math.max(changes.get(ANY_TOPIC) ?? 0, offset));
    }
    return true;
  }

  #watch(): void {
    if (!this.#isRunning) return;
    const { clock, logger } = this.#options;
    if (this.#endsBefore(TOPICS_AND_SETTINGS)) {
      this.#timer ??= clock.after(CHECK_MS, () => this.#check());
      return;
    }
    this.#timer?.cancel();
    this.#timer = null;
    if (this.#hasWarned) logger.info('The metadata of this broker is current again');
    this.#hasWarned = false;
  }

  /** After a rollback or a recovery, reports may name offsets of a history that no longer exists. */
  #check(): void {
    const { catchUp, logger } = this.#options;
    const timer = this.#timer;
    const before = [...this.#changes];
    catchUp(CHECK_MS, (isNewest) => {
      if (!this.#isRunning || this.#timer !== timer) return;
      this.#timer = null;
      if (isNewest) {
        for (const [subject, endOffset] of before) {
          if (this.#changes.get(subject) === endOffset)
            this.#changes.set(subject, Math.min(endOffset, this.#endOffset));
        }
      } else if (!this.#hasWarned) {
        this.#hasWarned = true;
        logger.warn(
          `The metadata of this broker ends at offset ${this.#endOffset}, but other nodes have reached ${this.#changes.get(TOPICS_AND_SETTINGS)}. Until a controller provides the rest, requests that depend on the missing changes wait`,
        );
      }
      this.#watch();
    });
  }
}

const isTopicName = (subject: string): boolean =>
  subject !== ANY_TOPIC && subject !== TOPICS_AND_SETTINGS && subject !== GROUP_SETTINGS;

const isChange = ([subject, endOffset]: Change): boolean =>
  typeof subject === 'string' && subject.length <= SUBJECT_LENGTH_MAX && Number.isSafeInteger(endOffset);
