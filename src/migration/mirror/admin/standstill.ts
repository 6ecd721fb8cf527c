/** Decides when a mirror can be promoted without a loss: all is copied, and the source has stood still for a while. */
import { partitionName } from '../../../client/admin/offsets';
import type { MirrorDescription } from './control';

/** What is missing, or null if everything that the source was last seen to have is here. */
export function obstacleOf({ partitions, sync }: MirrorDescription): string | null {
  if (sync === null || (sync.error === null && sync.ageMs < 0))
    return 'the topics and groups have not been read yet';
  if (sync.error !== null || sync.problems.length > 0) return sync.error ?? sync.problems[0]!;
  if (sync.partitionCount === 0) return 'it selects no topic of the source';
  for (const partition of partitions) {
    const [name, { status }] = [partitionName(partition), partition];
    if (status === null) return `${name} has no leader here`;
    if (status.reason !== null) return `${name}: ${status.reason}`;
    if (status.ageMs < 0) return `${name} has not been fetched yet`;
    if (status.endOffset !== status.sourceEndOffset)
      return `${name} is at offset ${status.endOffset}, and its source at ${status.sourceEndOffset}`;
    if (status.hasOpenTransaction) return `${name} has an open transaction`;
  }
  // It may commit at longer intervals than the quiet time.
  if (sync.groupsInSource.length > 0)
    return `group ${sync.groupsInSource[0]} has members in the source: stop them, or leave it out of --groups`;
  if (sync.groupsRewound.length > 0)
    return `group ${sync.groupsRewound[0]} was moved back here: let it catch up, or leave it out of --groups`;
  return partitions.length < sync.partitionCount
    ? 'some partitions of the source do not exist here yet'
    : null;
}

export class Standstill {
  #positions: string | null = null;
  #sinceMs = 0;

  constructor(private readonly quietMs: number) {}

  /**
   * Returns what the promotion has to wait for, or null.
   *
   * @param requestedMs  When the description was requested; it arrived at `nowMs`.
   */
  observe(mirror: MirrorDescription, requestedMs: number, nowMs: number): string | null {
    const obstacle = obstacleOf(mirror);
    const { partitions, sync } = mirror;
    const positions =
      obstacle ?? `${sync!.offsetsChecksum} ${partitions.map(({ status }) => status!.sourceEndOffset)}`;
    if (positions !== this.#positions) this.#sinceMs = nowMs;
    this.#positions = positions;
    if (obstacle !== null) return obstacle;
    // Each report must have been made after the quiet time, since an old one says nothing about it.
    const ageMs = partitions.reduce((most, { status }) => Math.max(most, status!.ageMs), sync!.ageMs);
    return requestedMs - ageMs >= this.#sinceMs + this.quietMs
      ? null
      : `the source has not stood still for ${this.quietMs} ms yet`;
  }
}
