/** Notices groups that have skipped records because they started after those were sent. */
import { partitionKey, partitionName, type TopicPartition } from '../../client/admin/offsets';
import type { Link, Reading } from './links';
import type { Operations } from './operations';

const STARTING_MAX = 10_000;
const NOTES_MAX = 20;

export class LateStarts {
  /** By client and partition: the group that has no offset there. A fetch names no group. */
  readonly #starting = new Map<string, string>();
  /** By group and partition: where it began to read for lack of an offset. It has received no earlier record. */
  readonly #firstOffsets = new Map<string, number>();
  /** By group and topic. */
  readonly #notes = new Map<
    string,
    { readonly group: string; readonly topic: string; readonly text: string }
  >();

  constructor(private readonly operations: Operations) {}

  clear(): void {
    this.#starting.clear();
    this.#firstOffsets.clear();
    this.#notes.clear();
  }

  firstOffset(group: string, partition: TopicPartition): number | undefined {
    return this.#firstOffsets.get(`${group} ${partitionKey(partition)}`);
  }

  foundNoOffset(group: string, { client }: Link, partition: TopicPartition): void {
    if (this.#starting.size < STARTING_MAX) this.#starting.set(`${client} ${partitionKey(partition)}`, group);
  }

  /** Call when a connection fetches a partition for the first time. */
  beganReading({ client }: Link, reading: Reading): void {
    const key = `${client} ${partitionKey(reading)}`;
    const group = this.#starting.get(key);
    if (group === undefined) return;
    this.#starting.delete(key);
    if (this.#firstOffsets.size < STARTING_MAX)
      this.#firstOffsets.getOrInsert(`${group} ${partitionKey(reading)}`, reading.offset);
    this.#note(group, reading, reading.offset, 'auto.offset.reset');
  }

  /** Call before a member joins. The broker itself chooses where a share group starts. */
  joinsShareGroup(group: string, topics: readonly string[]): void {
    const { operations } = this;
    if (operations.groupView(group) !== undefined || !operations.startsSharesAtLatest(group)) return;
    for (const partition of operations.partitionsOf(topics))
      this.#note(
        group,
        partition,
        operations.logOf(partition)?.highWatermark ?? 0,
        'share.auto.offset.reset',
      );
  }

  explain(only: { readonly group?: string | undefined; readonly topic?: string | undefined }): string[] {
    return [...this.#notes.values()]
      .filter(({ group, topic }) => group === (only.group ?? group) && topic === (only.topic ?? topic))
      .map(({ text }) => text);
  }

  #note(group: string, partition: TopicPartition, offset: number, setting: string): void {
    if (offset <= (this.operations.logOf(partition)?.startOffset ?? offset)) return;
    const { topic } = partition;
    const text = `Group ${group} started after records were sent to ${partitionName(partition)}, and skipped those before offset ${offset}. Set ${setting}=earliest, or wait for the group before sending`;
    this.#notes.set(`${topic} ${group}`, { group, topic, text });
    for (const key of this.#notes.keys()) if (this.#notes.size > NOTES_MAX) this.#notes.delete(key);
  }
}
