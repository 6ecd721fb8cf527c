/** Clients that stay up: they keep their ids, epochs and sequence numbers, whatever happens to the data. */
import assert from 'node:assert/strict';
import { ErrorCode } from '../../protocol';
import { buildBatch } from '../../protocol/batch';
import { partitionName, type TopicPartition } from '../../src/client/admin/offsets';
import type { Cluster } from '../../src/client/cluster';
import { check } from '../../src/client/errors';
import { type ProducerIdentity, sendBatch } from '../../src/client/produce/send-batch';
import type { TextRecord } from './read-committed';

export class SequencedProducer {
  readonly #sequences = new Map<string, number>();
  #epoch: number;

  constructor(readonly identity: ProducerIdentity & { readonly transactionalId?: string }) {
    this.#epoch = identity.producerEpoch;
  }

  async send(cluster: Cluster, at: TopicPartition, key: string, value: string | null): Promise<TextRecord> {
    const { producerId, transactionalId } = this.identity;
    const isTransactional = transactionalId !== undefined;
    const baseSequence = this.#sequences.get(partitionName(at)) ?? 0;
    const record = {
      timestamp: Date.now(),
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
    };
    const records = buildBatch({
      producerId,
      producerEpoch: this.#epoch,
      baseSequence,
      isTransactional,
      records: [record],
    });
    const { baseOffset, errorCode } = await sendBatch(cluster, { ...at, records, transactionalId });
    if (errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && baseSequence > 0 && !isTransactional) {
      // As Kafka's clients do (KIP-360).
      this.#epoch++;
      this.#sequences.clear();
      return this.send(cluster, at, key, value);
    }
    check(errorCode, partitionName(at));
    this.#sequences.set(partitionName(at), baseSequence + 1);
    return { offset: baseOffset, key, value };
  }
}

export class Clients {
  readonly #issued = new Set<string>();
  readonly #leaderEpochs = new Map<string, number>();

  receive(what: string): void {
    assert(!this.#issued.has(what), `${what} was issued twice`);
    this.#issued.add(what);
  }

  producerWith(identity: SequencedProducer['identity']): SequencedProducer {
    this.receive(`epoch ${identity.producerEpoch} of producer ${identity.producerId}`);
    return new SequencedProducer(identity);
  }

  /** @param isRewound  The logs may differ from those that the clients have read, so no epoch may be the same. */
  async refreshMetadata(
    cluster: Cluster,
    partitions: readonly TopicPartition[],
    isRewound: boolean,
  ): Promise<void> {
    for (const at of partitions) {
      const name = partitionName(at);
      const { leaderEpoch } = (await cluster.topic(at.topic)).partitions[at.partition]!;
      const seen = this.#leaderEpochs.get(name) ?? -1;
      assert(
        !isRewound || leaderEpoch > seen,
        `the leader epoch of ${name} went from ${seen} to ${leaderEpoch}`,
      );
      this.#leaderEpochs.set(name, Math.max(seen, leaderEpoch));
    }
  }
}
