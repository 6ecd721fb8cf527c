/**
 * Fills the memory budget of a broker with a heap of 128 MiB, and sends every reading route of the HTTP ports several
 * requests at once. `WORST_REQUESTS=all` also lets each table fill the budget alone, with short and with long names.
 * That needs a TMPDIR in memory, since the registry waits for an fsync for each of its subjects.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { requestReport } from '../../../src/client/admin/reports';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { routes as adminRoutes } from '../../../src/services/admin/router';
import { Client, range } from '../../soak/year/client';
import { type BrokerProcess, startBrokerProcess } from '../../support/broker-process';
import { type Reply, RouteClient } from './support/route-client';
import { CLUSTER, CONSOLE, type Request, type Sample, SCHEMA, samples } from './support/route-samples';

const IS_LONG = process.env.WORST_REQUESTS === 'all';
const CLIENTS = 6;
/** A connection has one request in progress, and each waits for an fsync. */
const WRITERS = 100;
/** Below the share at which idle entries expire early. */
const FULL_SHARE = 0.88;
jest.setTimeout(IS_LONG ? 1_800_000 : 300_000);

let directory: string;
let broker: BrokerProcess;
let client: RouteClient;
let cluster: Cluster;
let writers: readonly Client[];

const send = (request: Request): Promise<Reply> =>
  client.send(null, request).catch((error) => {
    throw new Error(`${request.route}: ${error.message}\n${broker.describe()}`);
  });

async function create(route: string, body: unknown): Promise<void> {
  const { status, text } = await send({ route, body });
  if (status >= 300) throw new Error(`${route}: ${status} ${text}`);
}

const byWriters = (names: readonly string[], add: (writer: Client, name: string) => Promise<unknown>) =>
  Promise.all(
    writers.map(async (writer, first) => {
      for (let at = first; at < names.length; at += WRITERS) await add(writer, names[at]!);
    }),
  );

/** Each adds an entry for every name to its table. */
const adders = {
  topics: (names) =>
    Promise.all(
      names.map((name) => create(`${CONSOLE}topic/create`, { topic: name.slice(-200), partitions: 50 })),
    ),
  subjects: (names) =>
    byWriters(names, (_, name) => create(`registry POST /subjects/${name}/versions`, { schema: SCHEMA })),
  acls: (names) =>
    create(`rest POST ${CLUSTER}/acls:batch`, {
      data: names.map((name) => ({
        resource_type: 'DELEGATION_TOKEN',
        resource_name: name,
        pattern_type: 'LITERAL',
        principal: 'User:unused',
        host: '*',
        operation: 'DESCRIBE',
        permission: 'ALLOW',
      })),
    }),
  transactions: (names) => byWriters(names, (writer, name) => writer.newProducer(name)),
  groups: (names) => byWriters(names, (writer, name) => writer.commit(name, 'orders', 0)),
} satisfies Record<string, (names: readonly string[]) => Promise<unknown>>;
type Table = keyof typeof adders;

/** Adds entries until this share of the budget is in use. */
async function fill(table: Table, share: number, nameLength: number): Promise<void> {
  const step = table === 'topics' ? 2 : nameLength > 100 ? 50 : 1_000;
  for (let count = 0; ; count += step) {
    const { limitBytes, usedBytes } = (await requestReport(cluster, null, 'memory', {}))!;
    if (usedBytes >= share * limitBytes) return;
    const names = Array.from({ length: step }, (_, at) => String(count + at).padStart(nameLength, 'n'));
    await adders[table](names);
  }
}

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-listings-'));
  const ports = ['--port', '--admin-port', '--registry-port', '--rest-port'].flatMap((flag) => [flag, '0']);
  const settings = [
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
    'registry.subjects.max=1000000',
    'offsets.topic.num.partitions=4',
    'transaction.state.log.num.partitions=4',
  ].flatMap((setting) => ['--override', setting]);
  broker = await startBrokerProcess({
    command: [process.execPath, '--max-old-space-size=128', 'dist/pyralog.js', 'start'],
    args: [...ports, ...settings, '--host', '127.0.0.1', '--data-dir', directory, '--test-controls'],
  });
  const portOf = async (title: string): Promise<number> =>
    Number((await broker.waitForLog(new RegExp(`${title} on \\S+:(\\d+),`)))[1]);
  client = new RouteClient({
    admin: await broker.adminPort(),
    registry: await portOf('Schema registry'),
    rest: await portOf('HTTP API'),
  });
  cluster = new Cluster({ bootstrap: parseBootstrap(broker.address)!, clientId: 'test', timeoutMs: 60_000 });
  const { brokers, clusterId } = await cluster.describe([]);
  Object.assign(client.params, { cluster_id: clusterId, broker_id: brokers[0]!.id });
  // A request has taken its memory by then, and a whole list of groups has 100 MB.
  if (!IS_LONG) client.readSizeBytesMax = 1_000_000;
  await create(`${CONSOLE}topic/create`, { topic: 'orders', partitions: 1 });
  await create(`${CONSOLE}produce`, { topic: 'orders', lines: '{"key":"k","value":"x"}' });
  writers = await Promise.all(range(WRITERS).map(() => Client.open(brokers[0]!.port, 'writer')));
  await writers[0]!.awaitCoordinators();
  await adders.subjects(['orders-value']);
  await adders.groups(['billing']);
});

afterEach(async () => {
  client.close();
  cluster.destroy();
  for (const writer of writers) writer.close();
  await broker.kill();
  rmSync(directory, { recursive: true });
});

/** With their samples, these routes would list nothing, or wait for records. */
const QUERIES: Readonly<Record<string, string>> = {
  [`rest GET ${CLUSTER}/acls`]: '',
  'registry GET /schemas/ids/:id': 'includeSubjects=true',
  'rest GET /topics/:topic/records': 'timeout=1',
  'rest GET /topics/:topic/partitions/:partition/records': 'timeout=1',
};

const readers: readonly Pick<Sample, keyof Request | 'status'>[] = [
  ...samples
    .filter(
      ({ after, route, writes }) => !writes && !after && (route.startsWith(CONSOLE) || / GET /.test(route)),
    )
    .map((sample) => ({ ...sample, query: QUERIES[sample.route] ?? sample.query ?? '' })),
  ...adminRoutes
    .filter(({ method, path }) => method === 'GET' && !path.includes('*'))
    .map(({ path }) => ({ route: `admin GET ${path}` })),
];

interface State {
  readonly name: string;
  readonly nameLength: number;
  /** The share of the budget that is in use after each table has been filled. */
  readonly shares: readonly (readonly [Table, number])[];
}

const mixed: State = {
  name: 'all tables',
  nameLength: 4_000,
  shares: [
    ['topics', 0.08],
    ['subjects', 0.11],
    ['acls', 0.13],
    ['transactions', 0.15],
    ['groups', FULL_SHARE],
  ],
};
const alone = (Object.keys(adders) as Table[]).flatMap((name) =>
  [20, 4_000].map((nameLength): State => ({ name, nameLength, shares: [[name, FULL_SHARE]] })),
);

test.each(IS_LONG ? [mixed, ...alone] : [mixed])(
  'reading routes on a broker that is full of $name with names of $nameLength characters',
  async ({ nameLength, shares }) => {
    for (const [table, share] of shares) await fill(table, share, nameLength);
    for (const reader of readers) {
      const replies = await Promise.all(Array.from({ length: CLIENTS }, () => send(reader)));
      const served = replies.filter(({ status, text }) => status < 400 || !/retry later/.test(text));
      // The samples also name members and connectors that this broker does not have.
      const failures = served.filter(
        ({ status }) => status >= 400 && status !== 404 && status !== reader.status,
      );
      expect(failures.map(({ text }) => `${reader.route}: ${text.slice(0, 300)}`)).toEqual([]);
      expect([reader.route, served.length > 0]).toEqual([reader.route, true]);
    }
    expect((await send({ route: 'admin GET /livez' })).status).toBe(200);
  },
);
