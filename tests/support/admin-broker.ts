/** A broker and a client for the tests of admin requests and commands. */
import type { Argv } from 'yargs';
import yargs from 'yargs';
import { ProduceRequest, ProduceResponse } from '../../protocol';
import { buildBatch } from '../../protocol/batch';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { Producer } from '../../src/client/produce/producer';
import { TransactionSession } from '../../src/client/produce/transaction-session';
import { Broker } from '../../src/embedded';
import { authorizerSettings } from './secured-listener';

export interface AdminBroker {
  readonly broker: Broker;
  readonly cluster: Cluster;
  /** Runs a subcommand in this process. Returns its output, with `! ` before errors and `exit N` unless N is 0. */
  run(declare: (command: Argv) => Argv, line: string): Promise<string>;
}

/** Starts a broker with an authorizer before the tests of a file, and stops it after them. */
export function useAdminBroker(): AdminBroker {
  let broker: Broker;
  let cluster: Cluster;
  beforeAll(async () => {
    broker = await Broker.start({
      config: {
        ...authorizerSettings,
        'transaction.state.log.num.partitions': '1',
        'offsets.topic.num.partitions': '1',
        'group.initial.rebalance.delay.ms': '0',
        // Lets tests create hanging transactions.
        'transaction.partition.verification.enable': 'false',
      },
    });
    const bootstrap = parseBootstrap(broker.bootstrapServers)!;
    cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 10_000 });
  });
  afterAll(async () => {
    await cluster.close();
    await broker.stop();
  });
  return {
    get broker() {
      return broker;
    },
    get cluster() {
      return cluster;
    },
    run: (declare, line) => runCommand(declare, [...line.split(' '), '-b', broker.bootstrapServers]),
  };
}

export async function runCommand(declare: (command: Argv) => Argv, args: readonly string[]): Promise<string> {
  let text = '';
  const capture = (stream: NodeJS.WriteStream, prefix: string) =>
    jest.spyOn(stream, 'write').mockImplementation((chunk, written?: unknown) => {
      text += `${prefix}${chunk}`;
      if (typeof written === 'function') written();
      return true;
    });
  const spies = [capture(process.stdout, ''), capture(process.stderr, '! ')];
  try {
    await declare(yargs().strict().fail(false)).parseAsync(args);
    return process.exitCode ? `${text}exit ${process.exitCode}\n` : text;
  } finally {
    process.exitCode = 0;
    for (const spy of spies) spy.mockRestore();
  }
}

const record = () => ({ timestamp: Date.now(), key: null, value: Buffer.from('v') });

/** Writes one record to partition 0 in a transaction, and leaves it open. */
export async function openTransaction(
  cluster: Cluster,
  id: string,
  topic: string,
): Promise<TransactionSession> {
  const transaction = await TransactionSession.open(cluster, id, 60_000);
  const producer = new Producer(cluster, {
    topic,
    acks: -1,
    compression: 0,
    partition: 0,
    allowAutoTopicCreation: true,
    transaction,
  });
  await producer.start();
  await producer.write([record()]);
  return transaction;
}

/** Like `openTransaction`, but without telling the coordinator of the partition. The topic must exist. */
export async function hangTransaction(cluster: Cluster, id: string, topic: string): Promise<void> {
  const { producerEpoch, producerId } = await TransactionSession.open(cluster, id, 60_000);
  const records = buildBatch({
    records: [record()],
    producerId,
    producerEpoch,
    baseSequence: 0,
    isTransactional: true,
  });
  const { responses } = await (await cluster.any()).send(
    { request: ProduceRequest, response: ProduceResponse, versionMax: 11 },
    {
      transactionalId: id,
      acks: -1,
      timeoutMs: 10_000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
    },
  );
  expect(responses[0]!.partitionResponses[0]!.errorCode).toBe(0);
}
