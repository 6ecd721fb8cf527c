/** The cluster on which the script of the admin tools is recorded and replayed. */

import { alterQuotas } from '../../src/client/admin/quotas';
import { listTransactions } from '../../src/client/admin/transactions';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { Broker } from '../../src/embedded';
import { freePorts } from './ports';
import { authorizerSettings, PLAIN } from './secured-listener';
import { type RunTool, replay, type ScriptWorld } from './tool-script';
import { waitUntil } from './wait';

export interface AdminCluster extends Pick<ScriptWorld, 'bootstrap' | 'addresses'> {
  /** Resolves when both nodes have applied all earlier changes, and no transaction is about to end. */
  settle(): Promise<void>;
  stop(): Promise<unknown>;
}

/** Two nodes that are brokers and controllers, with an authorizer, and a SASL listener for delegation tokens. */
export async function startAdminCluster(): Promise<AdminCluster> {
  const ports = await freePorts(6);
  const address = (nodeId: number, listener: number): string =>
    `127.0.0.1:${ports[3 * (nodeId - 1) + listener]}`;
  const brokers = await Promise.all(
    [1, 2].map((nodeId) =>
      Broker.start({
        config: {
          ...authorizerSettings,
          'node.id': String(nodeId),
          listeners: `PLAINTEXT://${address(nodeId, 0)},CONTROLLER://${address(nodeId, 1)},SASL_PLAINTEXT://${address(nodeId, 2)}`,
          'controller.listener.names': 'CONTROLLER',
          'listener.security.protocol.map':
            'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
          'controller.quorum.voters': `1@${address(1, 1)},2@${address(2, 1)}`,
          'sasl.enabled.mechanisms': 'PLAIN',
          'listener.name.sasl_plaintext.plain.sasl.jaas.config': `${PLAIN} user_alice="secret";`,
          'delegation.token.secret.key': 'secret',
          'cluster.balance': 'false',
          'cluster.silence.limit.ms': '5000',
          'auto.leader.rebalance.enable': 'false',
          'group.initial.rebalance.delay.ms': '0',
          'offsets.topic.num.partitions': '1',
          'transaction.state.log.num.partitions': '1',
        },
      }),
    ),
  );
  const clients = [1, 2].map(
    (nodeId) =>
      new Cluster({ bootstrap: parseBootstrap(address(nodeId, 0))!, clientId: 'test', timeoutMs: 30_000 }),
  );
  let writeCount = 0;
  return {
    async settle() {
      // A node responds to a change once it has applied it, and so all changes before it.
      for (const client of clients)
        await client.retrying(() =>
          alterQuotas(
            client,
            [{ type: 'client-id', name: 'barrier' }],
            [['producer_byte_rate', ++writeCount]],
          ),
        );
      const stateFilters = ['PrepareCommit', 'PrepareAbort'];
      await waitUntil(
        'transactions to end',
        async () => (await listTransactions(clients[0]!, { stateFilters })).length === 0,
      );
    },
    bootstrap: address(1, 0),
    addresses: {
      SECOND: address(2, 0),
      QUORUM1: address(1, 1),
      QUORUM2: address(2, 1),
      SECURED: address(1, 2),
    },
    stop: () =>
      Promise.all([...clients.map((client) => client.close()), ...brokers.map((broker) => broker.stop())]),
  };
}

/** Replays a script on a new cluster. */
export async function replayOnCluster(script: string, run: RunTool): Promise<string> {
  const cluster = await startAdminCluster();
  try {
    const runSettled: RunTool = (...args) => cluster.settle().then(() => run(...args));
    return await replay(script, { ...cluster, prefix: 'own-', run: runSettled });
  } finally {
    await cluster.stop();
  }
}
