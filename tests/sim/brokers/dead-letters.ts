/** The dead-letter topic of one share group (KIP-1191), and the letters that were found in it. */
import { FetchRequest, FetchResponse } from '../../../protocol';
import { batchPositions, type PlainRecord, recordsOf } from '../../../protocol/batch';
import { check } from '../violation';
import { accept, type SimulatedClient } from './client';
import { LostError } from './connection';
import { nameIn, type PartitionLedger } from './ledger';
import type { TopicPlan } from './plan';

const PARTITIONS = 2;
const TOPIC_ID_VERSION = 13;

export class DeadLetters {
  readonly topic: TopicPlan;
  private readonly nextOffsets = new Array<number>(PARTITIONS).fill(0);
  /** `partition/offset` of the records that have one. */
  private readonly found = new Set<string>();

  constructor(
    readonly groupId: string,
    readonly source: TopicPlan,
    readonly copiesRecords: boolean,
  ) {
    const configs = { 'errors.deadletterqueue.group.enable': 'true' };
    this.topic = { name: `dlq.${groupId}`, partitions: PARTITIONS, replicas: source.replicas, configs };
  }

  get groupConfigs(): Readonly<Record<string, string>> {
    return {
      'errors.deadletterqueue.topic.name': this.topic.name,
      'errors.deadletterqueue.copy.record.enable': String(this.copiesRecords),
    };
  }

  has(partition: number, offset: number): boolean {
    return this.found.has(`${partition}/${offset}`);
  }

  /** Reads on in each partition, after the source topic was read. @throws LostError, ResponseError */
  async read(client: SimulatedClient): Promise<void> {
    const { name } = this.topic;
    const { leaders, topicId } = await client.steadyView(name);
    for (const [partition, leaderId] of leaders.entries()) {
      if (leaderId < 0) throw new LostError(`${name}-${partition} has no leader`);
      const position = { partition, fetchOffset: this.nextOffsets[partition]!, partitionMaxBytes: 1 << 20 };
      const topics = [{ topic: name, topicId, partitions: [position] }];
      const { errorCode, responses } = await client.request(
        leaderId,
        { request: FetchRequest, response: FetchResponse },
        { maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 20, topics, forgottenTopicsData: [] },
        { versionMin: TOPIC_ID_VERSION },
      );
      accept(errorCode, 'Fetch');
      const fetched = responses[0]!.partitions[0]!;
      accept(fetched.errorCode, `Fetch of ${name}-${partition}`);
      const bytes = fetched.records ?? Buffer.alloc(0);
      const ledgers = [...client.scene.ledger.partitions()];
      for (const at of batchPositions(bytes))
        for (const letter of recordsOf(bytes, at)) this.#take(partition, letter, ledgers);
    }
  }

  #take(partition: number, letter: PlainRecord, ledgers: readonly PartitionLedger[]): void {
    const header = (name: string): string =>
      String(letter.headers.find(({ key }) => key === `__dlq.errors.${name}`)?.value);
    const [index, offset] = [Number(header('partition')), Number(header('offset'))];
    const origin = `${header('topic')}-${index}`;
    const what = `dead-letter: ${this.topic.name}-${partition} has one for ${offset} of ${origin}`;
    const ledger = ledgers.find(({ name }) => name === origin);
    check(
      ledger !== undefined && header('group') === this.groupId && index % PARTITIONS === partition,
      () => `${what} and ${header('group')}`,
    );
    const expected =
      this.copiesRecords && !ledger.recordAt(offset)?.isTombstone ? (ledger.values.get(offset) ?? '') : '';
    const value = nameIn(letter.value);
    check(
      value === expected ||
        offset < ledger.startOffsetRequested ||
        (value === '' && ledger.mayBeCompacted(offset)),
      () => `${what} with "${value}" instead of "${expected}"`,
    );
    this.found.add(`${index}/${offset}`);
    this.nextOffsets[partition] = letter.offset + 1;
  }
}
