/** A consumer of committed records with the rules of KafkaJS 2.2.4. */
import { FetchRequest, FetchResponse } from '../../../protocol';
import {
  batchPositions,
  isControl,
  isTransactional,
  nextOffsetOf,
  type PlainRecord,
  producerIdOf,
  recordsOf,
} from '../../../protocol/batch';
import type { AbortedRange } from './aborted-lists';
import { accept, SimulatedClient } from './client';
import { nameOf } from './ledger';

const ABORT_KEY = Buffer.alloc(4);
const VERSION = { versionMin: 11, versionMax: 11 };

/**
 * The records from `fetchOffset` on, and whether the application gets them. Unlike other clients, KafkaJS does not sort the
 * aborted transactions, and takes at most one of them for each record.
 */
export function* asKafkaJsReads(
  records: Buffer,
  aborted: readonly AbortedRange[],
  fetchOffset: number,
): Generator<readonly [record: PlainRecord, isDelivered: boolean]> {
  const waiting = [...aborted];
  const aborting = new Set<number>();
  for (const at of batchPositions(records)) {
    const producerId = producerIdOf(records, at);
    for (const record of recordsOf(records, at)) {
      if (record.offset < fetchOffset) continue;
      if (waiting.length > 0 && waiting[0]!.firstOffset <= record.offset)
        aborting.add(waiting.shift()!.producerId);
      if (record.key !== null && ABORT_KEY.equals(record.key)) aborting.delete(producerId);
      if (!isControl(records, at))
        yield [record, !(isTransactional(records, at) && aborting.has(producerId))];
    }
  }
}

export class KafkaJsConsumer extends SimulatedClient {
  /** The names of the records in a topic that keeps all of them. */
  async readAll(topic: string, partitionCount: number): Promise<string[]> {
    const names: string[] = [];
    for (let partition = 0; partition < partitionCount; partition++) {
      for (let fetchOffset = 0, endOffset = 1; fetchOffset < endOffset;) {
        const fetched = (await this.insist(() => this.#fetch(topic, partition, fetchOffset)))!;
        const records = fetched.records ?? Buffer.alloc(0);
        for (const [record, isDelivered] of asKafkaJsReads(
          records,
          fetched.abortedTransactions ?? [],
          fetchOffset,
        ))
          if (isDelivered) names.push(nameOf(record));
        for (const at of batchPositions(records)) fetchOffset = nextOffsetOf(records, at);
        endOffset = fetched.highWatermark;
      }
    }
    return names;
  }

  async #fetch(topic: string, partition: number, fetchOffset: number) {
    const { leaders } = await this.steadyView(topic);
    const topics = [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const body = { maxWaitMs: 0, minBytes: 1, isolationLevel: 1, topics };
    const exchange = { request: FetchRequest, response: FetchResponse };
    const nodeId = leaders[partition]! < 0 ? this.anyNode() : leaders[partition]!;
    const fetched = (await this.request(nodeId, exchange, body, VERSION)).responses[0]!.partitions[0]!;
    accept(fetched.errorCode, `Fetch of ${topic}-${partition}`);
    return fetched;
  }
}
