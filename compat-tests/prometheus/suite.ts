import assert from 'node:assert/strict';
import * as protocol from '../../protocol';
import { ClientConnection } from '../../src/client/connection';
import { ResourceType } from '../../src/config/config-entry';
import { expositionProblems } from '../../tests/support/exposition';
import { freePort } from '../../tests/support/ports';
import { gauge, metricsData, sum } from '../../tests/support/telemetry';
import { waitUntil } from '../../tests/support/wait';
import { startBroker } from '../broker';
import { run } from '../process';
import type { Suite } from '../suite';
import { checkAlerts } from './alert-cases';

/** Names that are invalid or reserved in Prometheus, equal after cleaning, or meant to break out of a label. */
const NAMES = [
  '1st',
  '__name__',
  'le',
  'a.b',
  'a-b',
  'client.id',
  '"} 1\nup{a="',
  '\\',
  '\r',
  '\0',
  '\u{1f600}',
];
const TOPIC = '1.a-b_c';
/** Kafka's metric names break Prometheus' naming conventions, which promtool reports with this exit code. */
const LINT_EXIT_CODE = 3;

/** Returns the error of Prometheus' parser, or null. */
async function parseError(text: string): Promise<string | null> {
  const { code, stderr } = await run('promtool', ['check', 'metrics'], { input: text });
  return code === 0 || code === LINT_EXIT_CODE ? null : stderr;
}

async function configure(admin: ClientConnection): Promise<void> {
  await admin.send(
    { request: protocol.CreateTopicsRequest, response: protocol.CreateTopicsResponse },
    {
      topics: [{ name: TOPIC, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
      timeoutMs: 30_000,
    },
  );
  const configs = [{ name: 'metrics', value: '*' }];
  await admin.send(
    { request: protocol.AlterConfigsRequest, response: protocol.AlterConfigsResponse },
    {
      resources: [{ resourceType: ResourceType.clientMetrics, resourceName: 'all', configs }],
      validateOnly: false,
    },
  );
  const entity = ['user', 'client-id'].map((entityType) => ({ entityType, entityName: null }));
  const ops = [{ key: 'request_percentage', value: 10_000, remove: false }];
  await admin.send(
    { request: protocol.AlterClientQuotasRequest, response: protocol.AlterClientQuotasResponse },
    { entries: [{ entity, ops }], validateOnly: false },
  );
}

async function pushTelemetry(client: ClientConnection): Promise<void> {
  const { clientInstanceId, subscriptionId } = await client.send(
    {
      request: protocol.GetTelemetrySubscriptionsRequest,
      response: protocol.GetTelemetrySubscriptionsResponse,
    },
    { clientInstanceId: protocol.zeroUuid },
  );
  const metrics = metricsData(
    {},
    ['', ...NAMES].flatMap((name) => [
      gauge('labels', 1, { [name]: name }),
      gauge('labels', 2, { [name]: 'x' }),
      gauge(name, Number.NaN),
      sum(name, 1n, 'total'),
    ]),
  );
  const { errorCode } = await client.send(
    { request: protocol.PushTelemetryRequest, response: protocol.PushTelemetryResponse },
    { clientInstanceId, subscriptionId, terminating: false, compressionType: 0, metrics },
  );
  assert.equal(errorCode, 0);
}

async function commitOffset(client: ClientConnection, groupId: string): Promise<boolean> {
  await client.send(
    { request: protocol.FindCoordinatorRequest, response: protocol.FindCoordinatorResponse, versionMax: 3 },
    { key: groupId, keyType: 0 },
  );
  const { topics } = await client.send(
    { request: protocol.OffsetCommitRequest, response: protocol.OffsetCommitResponse, versionMax: 8 },
    {
      groupId,
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [
        { name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] },
      ],
    },
  );
  return topics[0]!.partitions[0]!.errorCode === 0;
}

/** `/metrics`, read by the parser of Prometheus. */
export const prometheusSuite: Suite = {
  name: 'prometheus',
  programs: ['promtool'],
  timeoutMs: 120_000,
  broker: null,
  prepare: async () => {},
  run: async ({ report }) => {
    await report.case('each alerting rule fires for its fault only', checkAlerts);
    const adminPort = await freePort();
    const broker = await startBroker(['--admin-port', String(adminPort)]);
    const [host, port] = broker.bootstrap.split(':');
    const clients: ClientConnection[] = [];
    const connect = async (clientId: string): Promise<ClientConnection> => {
      clients.push(
        await ClientConnection.open({ host: host!, port: Number(port) }, { clientId, timeoutMs: 30_000 }),
      );
      return clients.at(-1)!;
    };
    const scrape = async (): Promise<string> => {
      const text = await (await fetch(`http://127.0.0.1:${adminPort}/metrics`)).text();
      assert.equal(await parseError(text), null);
      // promtool does not look for duplicate series.
      assert.deepEqual(expositionProblems(text), []);
      return text;
    };
    await report.case('promtool rejects invalid and reserved label names', async () => {
      for (const label of ['1st', '__name__']) assert.notEqual(await parseError(`a{${label}="x"} 1\n`), null);
    });
    await report.case('the metrics of a new broker are valid', async () => {
      assert.match(await scrape(), /^pyralog_build_info\{/m);
    });
    await report.case(
      'the metrics are valid whatever clients call themselves, their groups and their metrics',
      async () => {
        await configure(await connect('admin'));
        for (const name of NAMES) {
          const client = await connect(name);
          await pushTelemetry(client);
          await waitUntil('the commit of an offset', () => commitOffset(client, name));
        }
        const text = await scrape();
        for (const family of [
          'kafka_client_labels',
          'kafka_consumergroup_lag',
          'kafka_server_request_request_time',
        ])
          assert.ok(text.split(`\n${family}{`).length > NAMES.length, `samples of ${family} are missing`);
      },
    );
    for (const client of clients) client.close();
    await report.case('the broker stops in order', async () => assert.equal(await broker.stop(), null));
  },
};
