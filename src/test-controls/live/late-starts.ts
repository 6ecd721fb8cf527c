/** Notices groups that have skipped records because they started after those were sent. */
import { partitionKey, partitionName, type TopicPartition } from '../../client/admin/offsets';
import type { Link, Reading } from './links';
import type { Operations } from './operations';

const STARTING_MAX = 10_000;
const NOTES_MAX = 20;

export class LateStarts {
  /** By client and partition: the group that has no offset there. A fetch names no group. */
  readonly #starting = new Map<string, string>();
  /** By group and topic. */
  readonly #notes = new Map<
    string,
    { readonly group: string; readonly topic: string; readonly text: string }
  >();

  constructor(private readonly operations: Operations) {}

  clear(): void {
    this.#starting.clear();
    this.#notes.clear();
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
    this.#note(group, reading, reading.offset, 'auto.offset.reset');
  }

  /** Call before a member joins. The broker itself chooses where a share group starts. */
  joinsShareGroup(group: string, topics: readonly string[]): void {
    const { operations } = this;
    const setting = 'share.auto.offset.reset';
    if (operations.groupView(group) !== undefined) return;
    if ((operations.groupSetting(group, setting) ?? 'latest') !== 'latest') return;
    for (const topic of topics)
      for (const { index } of operations.metadata.image.topicsByName.get(topic)?.partitions ?? []) {
        const partition = { topic, partition: index };
        this.#note(group, partition, operations.logOf(partition)?.highWatermark ?? 0, setting);
      }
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
