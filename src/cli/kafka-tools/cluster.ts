/** `kafka-cluster`: the id of the cluster, its brokers, and what they serve. */
import { UnregisterBrokerRequest, UnregisterBrokerResponse } from '../../../protocol';
import type { Cluster } from '../../client/cluster';
import { check } from '../../client/errors';
import { printApiVersions } from './broker-api-versions';
import { sentenceOf, traceText, wrapped } from './java/errors';
import { adminOf, awaitAdmin, patienceOf, readSettings } from './shell/connect';
import { flag, type Given, text, whole } from './shell/options';
import type { Subcommand, ToolOfParts } from './shell/subcommands';
import type { Terminal } from './shell/terminal';

const CONTROLLER = 'every broker answers, name one with --bootstrap-server';

const options = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to begin with'),
  b: text('host:port,...', '', { means: 'bootstrap-server' }),
  'bootstrap-controller': text('host:port,...', '', { refused: CONTROLLER }),
  C: text('host:port,...', '', { means: 'bootstrap-controller', refused: CONTROLLER }),
  'command-config': text('file', 'A properties file with settings of the client'),
  c: text('file', '', { means: 'command-config' }),
  config: text('file', 'The older name of --command-config', { means: 'command-config' }),
} as const;

type Work = (cluster: Cluster, given: Given, terminal: Terminal) => Promise<void>;

const part = (about: string, work: Work, more: Subcommand['options'] = {}): Subcommand => ({
  about,
  options: { ...options, ...more },
  required: ['bootstrap-server', ...(more.id === undefined ? [] : ['id'])],
  run: async (given, terminal) => {
    let cluster: Cluster | null = null;
    try {
      const settings = await readSettings(given.text('command-config'));
      cluster = await adminOf(given.text('bootstrap-server')!, settings);
      await awaitAdmin(cluster, terminal, 'listNodes', patienceOf(settings));
      await work(cluster, given, terminal);
      return 0;
    } catch (error) {
      terminal.tell(`${sentenceOf(error)}\n${traceText(wrapped(error))}`);
      return 1;
    } finally {
      await cluster?.close();
    }
  },
});

export const clusterTool: ToolOfParts = {
  about: 'The Kafka cluster tool.',
  parts: {
    'cluster-id': part('Print the id of the cluster', async (cluster, _, terminal) => {
      const { clusterId } = await cluster.describe([]);
      await terminal.print(
        clusterId === null
          ? 'No cluster ID found. The Kafka version is probably too old.\n'
          : `Cluster ID: ${clusterId}\n`,
      );
    }),
    unregister: part('Remove a broker that is gone for good', unregister, {
      id: whole('id', 'REQUIRED: the id of the broker'),
      i: whole('id', '', { means: 'id' }),
    }),
    'list-endpoints': part('List the brokers with their addresses', listEndpoints, {
      'include-fenced-brokers': flag('Has no effect: brokers that are away are not told'),
    }),
    'api-versions': part('Print what each broker serves', (cluster, _, terminal) =>
      printApiVersions(cluster, terminal),
    ),
  },
};

async function unregister(cluster: Cluster, given: Given, terminal: Terminal): Promise<void> {
  const brokerId = given.whole('id')!;
  const connection = await cluster.any();
  const { errorCode, errorMessage } = await connection.send(
    { request: UnregisterBrokerRequest, response: UnregisterBrokerResponse },
    { brokerId },
  );
  check(errorCode, `Broker ${brokerId}`, errorMessage);
  await terminal.print(`Broker ${brokerId} is no longer registered.\n`);
}

async function listEndpoints(cluster: Cluster, _: Given, terminal: Terminal): Promise<void> {
  const { brokers } = await cluster.describe([]);
  const widest = Math.max(10, ...brokers.map(({ host }) => host.length)) - 1;
  const row = (cells: readonly unknown[]): string => {
    const widths = [10, widest, 10, 10, 10, 15];
    return `${cells.map((cell, at) => String(cell).padEnd(widths[at]!)).join(' ')}\n`;
  };
  await terminal.print(
    row(['ID', 'HOST', 'PORT', 'RACK', 'STATE', 'ENDPOINT_TYPE']) +
      brokers.map(({ host, id, port, rack }) => row([id, host, port, rack, 'unfenced', 'broker'])).join(''),
  );
}
