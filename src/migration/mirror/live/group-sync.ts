/** Commits the offsets of the source's groups here. */
import { ErrorCode } from '../../../../protocol';
import { crc32c } from '../../../../protocol/batch';
import type { MirrorContext } from '../../../broker/mirrors';
import { commitOffsets, committedOffsets } from '../../../client/admin/groups';
import { partitionKey, partitionName } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import { ResponseError } from '../../../client/errors';
import type { SourceGroup } from '../../common/groups';
import type { SyncStatus } from '../../common/status';
import { problemOf } from './problems';

export type GroupReport = Pick<
  SyncStatus,
  'groupCount' | 'groupsAhead' | 'groupsBehind' | 'groupsInSource' | 'offsetsChecksum' | 'problems'
>;

export interface OffsetView {
  readonly source: number;
  /** The source's offset when it was last copied. */
  readonly lastSource: number | undefined;
  readonly here: number | undefined;
  /** The high watermark here. */
  readonly endOffset: number;
}

/**
 * The offset to commit, or null. A consumer would reset an offset beyond the copy. An offset moves back only with
 * the source's, because a group that has consumed here is ahead for a good reason.
 */
export function offsetToCommit({ endOffset, here, lastSource, source }: OffsetView): number | null {
  const clamped = Math.min(source, endOffset);
  if (here === undefined || here <= clamped) return clamped;
  return source < here && lastSource !== undefined && here <= lastSource ? clamped : null;
}

const GROUPS_AT_ONCE = 16;

type Outcome = 'equal' | 'behind' | 'ahead' | { readonly problem: string };

/** What was last read from the source. It outlives a change of the mirror's settings or state. */
export interface LastSeen {
  groups: readonly SourceGroup[];
  /** The offsets that were copied, by group and partition. */
  copied: Map<string, ReadonlyMap<string, number>>;
}

export class GroupSync {
  constructor(
    private readonly services: MirrorContext['services'],
    private readonly here: Cluster,
    private readonly lastSeen: LastSeen,
  ) {}

  async sync(groups: readonly SourceGroup[]): Promise<GroupReport> {
    const ends = await this.#endsOf(groups);
    const outcomes: Outcome[] = [];
    for (let from = 0; from < groups.length; from += GROUPS_AT_ONCE)
      outcomes.push(
        ...(await Promise.all(
          groups.slice(from, from + GROUPS_AT_ONCE).map((group) => this.#syncOne(group, ends)),
        )),
      );
    this.lastSeen.copied = new Map(
      groups.map(({ group }) => [group, this.lastSeen.copied.get(group) ?? new Map()]),
    );
    const namesOf = (outcome: Outcome): string[] =>
      groups.filter((_, at) => outcomes[at] === outcome).map(({ group }) => group);
    const offsets = Buffer.from(JSON.stringify(groups.map((group) => [group.group, group.offsets])));
    return {
      groupCount: groups.length,
      offsetsChecksum: crc32c(offsets, 0, offsets.length),
      groupsAhead: namesOf('ahead'),
      groupsBehind: namesOf('behind'),
      groupsInSource: groups.filter(({ hasMembers }) => hasMembers).map(({ group }) => group),
      problems: outcomes.flatMap((outcome) => (typeof outcome === 'string' ? [] : [outcome.problem])),
    };
  }

  /** By `partitionKey`; without partitions whose leader is not known. */
  async #endsOf(groups: readonly SourceGroup[]): Promise<ReadonlyMap<string, number>> {
    const partitions = new Map<string, readonly [string, number]>();
    for (const one of groups.flatMap(({ offsets }) => offsets)) {
      const topic = this.services.metadata.image.topicsByName.get(one.topic);
      if (topic?.partitions[one.partition] !== undefined)
        partitions.set(partitionKey(one), [topic.id, one.partition]);
    }
    const ends = await new Promise<readonly number[]>((resolve) =>
      this.services.endOffsets([...partitions.values()], resolve),
    );
    return new Map(
      [...partitions.keys()].map((key, at) => [key, ends[at]!] as const).filter(([, end]) => end >= 0),
    );
  }

  async #syncOne({ group, offsets }: SourceGroup, ends: ReadonlyMap<string, number>): Promise<Outcome> {
    try {
      const known = new Map(
        (await committedOffsets(this.here, group)).map((one) => [partitionKey(one), one]),
      );
      const last = this.lastSeen.copied.get(group);
      const commits: SourceGroup['offsets'][number][] = [];
      let outcome: Outcome = 'equal';
      for (const one of offsets) {
        const key = partitionKey(one);
        const [endOffset, here] = [ends.get(key), known.get(key)];
        const offset =
          endOffset === undefined
            ? null
            : offsetToCommit({
                source: one.offset,
                lastSource: last?.get(key),
                here: here?.offset,
                endOffset,
              });
        const isNew = offset !== here?.offset || (one.metadata ?? '') !== (here.metadata ?? '');
        if (offset !== null && isNew) commits.push({ ...one, offset });
        const result = offset ?? here?.offset ?? -1;
        if (result < one.offset) outcome = 'behind';
        else if (result > one.offset && outcome === 'equal') outcome = 'ahead';
      }
      if (commits.length > 0) await commitOffsets(this.here, group, commits);
      const leaderless = offsets.find((one) => !ends.has(partitionKey(one)));
      if (leaderless !== undefined)
        return { problem: `Group ${group}: ${partitionName(leaderless)} has no leader here` };
      this.lastSeen.copied.set(group, new Map(offsets.map((one) => [partitionKey(one), one.offset])));
      return outcome;
    } catch (error) {
      // The coordinator protects a group that has members here.
      const hasMoved = error instanceof ResponseError && error.errorCode === ErrorCode.UNKNOWN_MEMBER_ID;
      return hasMoved ? 'equal' : { problem: problemOf(error) };
    }
  }
}
