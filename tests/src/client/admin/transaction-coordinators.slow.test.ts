import {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  ListTransactionsRequest,
} from '../../../../protocol';
import { createAcls } from '../../../../src/client/admin/acls';
import { readCoordinators } from '../../../../src/client/admin/transaction-coordinators';
import {
  describeProducers,
  describeTransaction,
  hangingAmong,
  listTransactions,
} from '../../../../src/client/admin/transactions';
import type { Cluster } from '../../../../src/client/cluster';
import { hangTransaction, openTransaction } from '../../../support/admin-broker';
import type { ClusterWorldOptions } from '../../../support/cluster-world';
import { MovingCluster } from '../../../support/moving-cluster';
import { clientOf } from '../../migration/common/source';

const TOPIC = '__transaction_state';

/** A healthy transaction that is open in `t`. Each partition of `__transaction_state` has one replica. */
async function start(partitionCount: number, options: ClusterWorldOptions = {}) {
  const cluster = await MovingCluster.with([[1]], {
    ...options,
    config: {
      ...options.config,
      // The record has the real time, which is ahead of the simulated one.
      'log.message.timestamp.after.max.ms': String(Number.MAX_SAFE_INTEGER),
      'transaction.state.log.num.partitions': String(partitionCount),
      'transaction.state.log.replication.factor': '1',
      'transaction.state.log.min.isr': '1',
    },
  });
  const client = clientOf(cluster.world, '10.0.0.1');
  await cluster.until(openTransaction(client, 'app', 't'));
  const coordinator = async () => (await describeTransaction(client, 'app')).coordinatorId;
  const moveTo = async (...replicas: number[]): Promise<void> => {
    await (await client.any()).send(
      { request: AlterPartitionReassignmentsRequest, response: AlterPartitionReassignmentsResponse },
      {
        timeoutMs: 10_000,
        topics: [{ name: TOPIC, partitions: [{ partitionIndex: 0, replicas }] }],
      },
    );
    const isMoved = () =>
      cluster.metadata.image.topicsByName.get(TOPIC)!.partitions[0]!.replicas.join() === replicas.join();
    while (!replicas.includes(await coordinator()) || !isMoved());
  };
  return { cluster, client, coordinator, moveTo };
}

test('while its coordinator is down, a transaction does not hang, and a list says what it lacks', async () => {
  const { client, cluster, moveTo } = await start(1);
  await cluster.until(moveTo(5));
  const producers = await cluster.until(describeProducers(client, [{ topic: 't', partition: 0 }]));
  await cluster.stop(5);
  await cluster.pass(15_000);
  const cause = 'no coordinator is available for partition 0 of __transaction_state';
  const outcome = (work: Promise<unknown>) => cluster.until(work.catch((error: Error) => error.message));
  expect(await outcome(hangingAmong(client, producers))).toContain(cause);
  expect(await outcome(listTransactions(client))).toContain(cause);
  const gaps: string[] = [];
  expect(await outcome(listTransactions(client, {}, ({ message }) => gaps.push(message)))).toEqual([]);
  expect(gaps).toEqual([expect.stringContaining(cause)]);
  await cluster.until(cluster.launch(5));
  expect(await outcome(hangingAmong(client, producers))).toEqual([]);
});

test.each([
  ['to a broker that has been read', 3, [2]],
  ['away during the read', 4, [2]],
  ['away and back during the read', 4, [2, 4]],
])('a partition that moves %s is not covered', async (_name, duringId, targetIds) => {
  const { client, cluster, moveTo } = await start(1);
  await cluster.until(moveTo(4));
  const { gap } = await cluster.until(
    readCoordinators(client, async (_connection, nodeId) => {
      if (nodeId === duringId) for (const id of targetIds) await moveTo(id);
      return [];
    }),
  );
  expect(gap?.message).toContain('partition 0 of __transaction_state');
});

test('all partitions of a healthy cluster are covered', async () => {
  const { client, cluster } = await start(31);
  expect(await cluster.until(listTransactions(client))).toMatchObject([{ transactionalId: 'app' }]);
});

describe('a user who may not describe the topic', () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  };

  /** Denies access to the topic, and returns the producers of `t`. */
  async function deny(cluster: MovingCluster, client: Cluster) {
    const acl = { resourceType: 'TOPIC', name: TOPIC, patternType: 'LITERAL', host: '*' } as const;
    await cluster.until(
      createAcls(client, [{ ...acl, principal: 'User:*', operation: 'ALL', permission: 'DENY' }]),
    );
    await cluster.pass(1_000);
    return cluster.until(describeProducers(client, [{ topic: 't', partition: 0 }]));
  }

  test('finds a hanging transaction, unless a coordinator is down', async () => {
    const { client, cluster, moveTo } = await start(1, {
      config: { ...config, 'transaction.partition.verification.enable': 'false' },
    });
    await cluster.until(moveTo(5));
    await cluster.until(hangTransaction(clientOf(cluster.world, '10.0.0.1'), 'hanging', 't'));
    const producers = await deny(cluster, client);
    expect(await cluster.until(hangingAmong(client, producers))).toMatchObject([
      { currentTxnStartOffset: 1 },
    ]);
    await cluster.stop(5);
    await cluster.pass(15_000);
    await expect(cluster.until(hangingAmong(client, producers))).rejects.toThrow(
      'a coordinator may be missing',
    );
  });

  test('does not take the word of a coordinator that does not know that it has been replaced', async () => {
    const { client, cluster, coordinator, moveTo } = await start(1, {
      config,
      nodeIds: [1, 2, 3, 4, 5, 6],
      configOf: (nodeId) => (nodeId === 4 ? { 'cluster.silence.limit.ms': '60000' } : {}),
    });
    await cluster.until(moveTo(4));
    await cluster.until(moveTo(4, 5, 6));
    expect(await cluster.until(coordinator())).toBe(4);
    cluster.cut(4, [5, 6]);
    await cluster.pass(2_000);
    await cluster.until(openTransaction(client, 'later', 't'));
    const producers = await deny(cluster, client);
    for (const nodeId of [5, 6]) cluster.crash(nodeId);
    await cluster.eventually(() => [5, 6].every((nodeId) => cluster.metadata.isOffline(nodeId)), 15_000);
    const deposed = cluster.broker(4).upkeep.replicas();
    expect(deposed.find(({ topicName }) => topicName === TOPIC)?.isReady).toBe(true);
    await expect(cluster.until(hangingAmong(client, producers))).rejects.toThrow(
      '10.0.0.4:9092: no response to DescribeTransactions',
    );
  });

  test('is not misled by a partition that is away just while its broker lists the transactions', async () => {
    const { client, cluster, moveTo } = await start(1, { config });
    await cluster.until(moveTo(4));
    const producers = await deny(cluster, client);
    const connection = await cluster.until(client.broker(4));
    const send = connection.send.bind(connection);
    let hasMoved = false;
    // Only delays the first list and its response.
    connection.send = async (exchange, ...rest) => {
      if (hasMoved || exchange.request.name !== ListTransactionsRequest.name) return send(exchange, ...rest);
      hasMoved = true;
      await moveTo(2);
      const response = await send(exchange, ...rest);
      await moveTo(4);
      return response;
    };
    expect(await cluster.until(hangingAmong(client, producers))).toEqual([]);
    expect(hasMoved).toBe(true);
  });
});
