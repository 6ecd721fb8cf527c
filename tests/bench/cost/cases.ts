/** The requests whose cost is counted. */
import { buildBatch } from '../../../protocol/batch';
import { waitUntil } from '../../support/wait';
import { AUTHORIZER, outcomeOf, times } from '../scaling/target';
import type { CountedBroker, Request } from './counted-broker';

/** Returns the request of one connection in one round. Rounds count from 0. */
type Load = (connection: number, round: number) => Request;

export interface Case {
  readonly name: string;
  readonly connections: number;
  /** Rounds in one sample. */
  readonly rounds: number;
  readonly settings: readonly string[];
  /** Defaults to 1. */
  readonly partitions?: number;
  /** @param topic  Exists, and is empty. */
  prepare(broker: CountedBroker, topic: string, connections: number): Promise<Load>;
}

/** The path that is counted must not depend on the speed of the disk. */
const PLAIN = ['offsets.topic.num.partitions=1', 'disk.blocking.ms=60000'];
const GUARDED = [...PLAIN, ...AUTHORIZER];

function produceRequest(topic: string, sizeBytes: number, producer: object = {}, index = 0): Request {
  const records = buildBatch({
    records: [{ timestamp: Date.now(), key: null, value: Buffer.alloc(sizeBytes) }],
    ...producer,
  });
  const topicData = [{ name: topic, partitionData: [{ index, records }] }];
  return { api: 'Produce', version: 12, body: { acks: -1, timeoutMs: 30_000, topicData } };
}

const produce =
  (sizeBytes: number): Case['prepare'] =>
  async (_, topic) => {
    const request = produceRequest(topic, sizeBytes);
    return () => request;
  };

/** With thousands of partitions, no two batches of a journal write share a partition. */
const produceSpread: Case['prepare'] = async (_, topic) => (connection) =>
  produceRequest(topic, 100, {}, connection);

/** Idempotent producers, under a quota that they never reach. */
const produceGuarded: Case['prepare'] = async (broker, topic, connections) => {
  const entity = [{ entityType: 'client-id', entityName: null }];
  const ops = [{ key: 'producer_byte_rate', value: 1e12, remove: false }];
  const quota = { entries: [{ entity, ops }], validateOnly: false };
  await broker.round([{ api: 'AlterClientQuotas', version: 1, body: quota }]);
  const body = { transactionalId: null, transactionTimeoutMs: 60_000 };
  const producerIds: number[] = [];
  await waitUntil('producer ids', async () => {
    const { producerId } = await broker.send<{ producerId: number }>({
      api: 'InitProducerId',
      version: 4,
      body,
    });
    if (producerId >= 0) producerIds.push(Number(producerId));
    return producerIds.length === connections;
  });
  return (connection, round) =>
    produceRequest(topic, 100, {
      producerId: producerIds[connection],
      producerEpoch: 0,
      baseSequence: round,
    });
};

/** Reads the last batch of the log. */
const fetch: Case['prepare'] = async (broker, topic) => {
  await broker.round([produceRequest(topic, 100)]);
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 << 20 }] }];
  return () => ({ api: 'Fetch', version: 12, body: { maxWaitMs: 500, minBytes: 1, topics } });
};

const commit: Case['prepare'] = async (broker, topic) => {
  const load: Load = (connection, round) => {
    const partitions = [{ partitionIndex: 0, committedOffset: round, committedMetadata: '' }];
    const body = { groupId: `${topic}-${connection}`, memberId: '', topics: [{ name: topic, partitions }] };
    return { api: 'OffsetCommit', version: 9, body };
  };
  await waitUntil('the group coordinator', async () => {
    await broker.send({ api: 'FindCoordinator', version: 6, body: { keyType: 0, coordinatorKeys: [topic] } });
    return outcomeOf(await broker.send(load(0, 0))) === 'NONE';
  });
  return load;
};

export const cases: readonly Case[] = [
  { name: 'produce-1', connections: 1, rounds: 32, settings: PLAIN, prepare: produce(100) },
  { name: 'produce-64', connections: 64, rounds: 4, settings: PLAIN, prepare: produce(100) },
  {
    name: 'produce-spread-64',
    connections: 64,
    partitions: 64,
    rounds: 4,
    settings: PLAIN,
    prepare: produceSpread,
  },
  { name: 'fetch-1', connections: 1, rounds: 32, settings: PLAIN, prepare: fetch },
  { name: 'commit-1', connections: 1, rounds: 32, settings: PLAIN, prepare: commit },
  { name: 'commit-16', connections: 16, rounds: 8, settings: PLAIN, prepare: commit },
  { name: 'produce-guarded-16', connections: 16, rounds: 8, settings: GUARDED, prepare: produceGuarded },
];

export const requestsOf = (load: Load, connections: number, round: number): Request[] =>
  times(connections, (connection) => load(connection, round));
