/** `kafka-cluster`: the cluster id, the endpoints and API versions of its nodes, and their registrations. */

import { unregisterBroker, unregisterController } from '../../client/admin/quorum';
import type { Cluster } from '../../client/cluster';
import { printApiVersions } from './broker-api-versions';
import { illegal } from './java/errors';
import { adminPart, serverOrControllerOptions, withAdmin } from './shell/admin';
import { flag, type OptionTable, type ParsedOptions, text, whole } from './shell/options';
import type { Subcommand, ToolOfParts } from './shell/subcommands';
import { padded, type Terminal } from './shell/terminal';

const options = {
  ...serverOrControllerOptions,
  b: text('host:port,...', '', { means: 'bootstrap-server' }),
  C: text('host:port,...', '', { means: 'bootstrap-controller' }),
  c: text('file', '', { means: 'command-config' }),
  config: text('file', 'Deprecated name of --command-config', { means: 'command-config' }),
} as const;

type Work = (cluster: Cluster, given: ParsedOptions, terminal: Terminal) => Promise<void>;

const part = (about: string, work: Work, more: OptionTable = {}): Subcommand =>
  adminPart(about, { ...options, ...more }, more.id === undefined ? [] : ['id'], (options, terminal) =>
    withAdmin(options, terminal, 'listNodes', (cluster) => work(cluster, options, terminal)),
  );

const unregisterPart = (kind: 'Broker' | 'Controller'): Subcommand =>
  part(
    `Unregister a ${kind.toLowerCase()} that will not return`,
    async (cluster, options, terminal) => {
      const id = options.whole('id')!;
      await (kind === 'Broker' ? unregisterBroker : unregisterController)(cluster, id);
      await terminal.print(`${kind} ${id} is no longer registered.\n`);
    },
    { id: whole('id', 'REQUIRED: the node id'), i: whole('id', '', { means: 'id' }) },
  );

export const clusterTool: ToolOfParts = {
  about: 'The Kafka cluster tool.',
  parts: {
    'cluster-id': part('Print the cluster id', async (cluster, _, terminal) => {
      const { clusterId } = await cluster.describe([]);
      await terminal.print(
        clusterId === null
          ? 'No cluster ID found. The Kafka version is probably too old.\n'
          : `Cluster ID: ${clusterId}\n`,
      );
    }),
    unregister: unregisterPart('Broker'),
    'unregister-controller': unregisterPart('Controller'),
    'list-endpoints': part('List the addresses of the brokers or controllers', listEndpoints, {
      'include-fenced-brokers': flag('Also list registered brokers that are down'),
    }),
    'api-versions': part('Print the API versions of each node', (cluster, _, terminal) =>
      printApiVersions(cluster, terminal),
    ),
  },
};

async function listEndpoints(cluster: Cluster, options: ParsedOptions, terminal: Terminal): Promise<void> {
  const { usesControllers } = cluster;
  if (usesControllers && options.has('include-fenced-brokers'))
    throw illegal('The option --include-fenced-brokers is only supported with --bootstrap-server option');
  const { brokers } = await cluster.endpoints(options.has('include-fenced-brokers'));
  const hostWidth = Math.max(0, ...brokers.map(({ host }) => host.length));
  const rackWidth = Math.max(0, ...brokers.map(({ rack }) => rack?.length ?? 0)) || 10;
  const row = (cells: readonly (string | number)[], state: string, type: string): string =>
    `${padded(cells, [10, hostWidth, 10, rackWidth])} ${usesControllers ? '' : state.padEnd(11)}${type.padEnd(15)}\n`;
  const rows = brokers.map(({ host, id, isFenced, port, rack }) =>
    row(
      [id, host, port, rack ?? 'null'],
      isFenced ? 'fenced' : 'unfenced',
      usesControllers ? 'controller' : 'broker',
    ),
  );
  await terminal.print(row(['ID', 'HOST', 'PORT', 'RACK'], 'STATE', 'ENDPOINT_TYPE') + rows.join(''));
}
