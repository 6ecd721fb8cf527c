import { HttpMemory } from '../../../../../src/http/memory';
import {
  connectOptionsOf,
  controlDenial,
  demandConfigAccess,
  demandControl,
  editDenial,
} from '../../../../../src/services/console/server/connect-access';
import { describeConnector } from '../../../../../src/services/console/server/connectors';
import { Input } from '../../../../../src/services/console/server/input';
import { calls } from '../../../../../src/services/console/server/routes';
import { search } from '../../../../../src/services/console/server/search';
import { SimulatedConsole } from './simulated-console';

const simulated = new SimulatedConsole(1, {
  'log.cleanup.policy': 'compact',
  'group.initial.rebalance.delay.ms': '0',
});
const run = <T>(work: Promise<T>): Promise<T> => simulated.cluster.until(work);
const command = (name: string, target: string, rest: string) => run(simulated.commands[name]!(target, rest));
const detailOf = (connector: string) =>
  run(describeConnector(new Input({ connector }), simulated.contextOf()));

/** Only a user who has all permissions gets this far. */
const NO_URL = 'Set console.connect.url on the broker to control connectors';
const EVERY_TOPIC = 'needs Read and Write permission on every config topic of Connect';
const RUNNING = '{"state":"RUNNING","trace":null,"worker_id":"a:8083","generation":1}';
const RULES = {
  reader: ['READ TOPIC settings', 'ALL TOPIC unused.config'],
  writer: ['WRITE TOPIC settings', 'ALL TOPIC unused.config'],
  editor: ['ALL TOPIC settings'],
  owner: ['ALL TOPIC settings', 'ALL TOPIC unused.config'],
};

beforeAll(async () => {
  await simulated.start();
  for (const topic of ['settings', 'states', 'empty', 'unused.config'])
    await command('create', topic, '[[1]]');
  await run(
    calls['topic/create'](
      new Input({ topic: 'data', configs: { 'cleanup.policy': 'delete' } }),
      simulated.contextOf(),
    ),
  );
  await command('put', 'data', 'connector-x {"properties":{}}');
  for (const [name, topics] of Object.entries({ idle: 'empty', busy: 'data' })) {
    await command(
      'put',
      'settings',
      `connector-${name} ${JSON.stringify({ properties: { 'connector.class': 'Sink', topics } })}`,
    );
    for (const key of [`connector-${name}`, `task-${name}-0`])
      await command('put', 'states', `status-${key} ${RUNNING}`);
  }
  await command('worker', 'workers', 'http://a:8083/');
  for (const [user, rules] of Object.entries(RULES))
    for (const rule of rules) await command('allow', user, rule);
  await detailOf('idle');
});

test.each([
  ['guest', EVERY_TOPIC, EVERY_TOPIC],
  ['reader', 'no Write permission on topic settings', 'no Write permission on topic settings'],
  ['writer', 'no Read permission on topic settings', 'no Read permission on topic settings'],
  ['editor', NO_URL, EVERY_TOPIC],
  ['owner', NO_URL, NO_URL],
])('%s sees "%s" on the page, and "%s" after a change', async (user, shown, thrown) => {
  const memory = new HttpMemory(() => 2 ** 29);
  const context = { ...simulated.contextOf(user), memory: memory.open(user) };
  expect(editDenial(context)).toContain(shown);
  await expect(run(demandConfigAccess(context))).rejects.toThrow(thrown);
  expect(memory.usedBytes).toBe(0);
});

const NO_ALTER = 'no Alter permission on the cluster';
test.each([
  ['reader', NO_ALTER, NO_ALTER],
  ['editor', NO_URL, NO_ALTER],
  ['owner', NO_URL, NO_URL],
])('for a pause, %s sees "%s" on the page, and "%s" after a click', async (user, shown, thrown) => {
  expect(controlDenial(simulated.contextOf(user))).toContain(shown);
  await expect(run(demandControl(simulated.contextOf(user)))).rejects.toThrow(thrown);
});

test.each([
  ['admin', 'states', true],
  ['admin', 'data', false],
  ['reader', 'states', false],
])("for %s, %s may be one of Connect's topics: %s", (user, topic, expected) => {
  expect(connectOptionsOf(simulated.contextOf(user)).mayBelong!(topic)).toBe(expected);
});

test.each([true, false])(
  'a read reserves 6 MiB, and pauses if its time slice is over: %s',
  async (isOver) => {
    const memory = new HttpMemory(() => 2 ** 29);
    const pause = jest.fn(async () => {});
    await connectOptionsOf({
      ...simulated.contextOf(),
      memory: memory.open('admin'),
      isSliceOver: () => isOver,
      pause,
    }).beforeReading!();
    expect([Math.round(memory.usedBytes / 2 ** 20), pause.mock.calls.length]).toEqual([6, Number(isOver)]);
  },
);

test("a search of all topics leaves out Connect's settings and states", async () => {
  let text = '';
  const read = async () => {
    for await (const line of search(new Input({ query: 'connector' }), simulated.contextOf()))
      text += JSON.stringify(line);
  };
  await run(read());
  expect(new Set(text.match(/(?<="topic":")\w+/g))).toEqual(new Set(['data']));
});

test('a sink without offsets is listed as a reader of its topic', async () => {
  expect((await detailOf('idle')).tables).toMatchObject([
    { topic: 'empty', sinks: [{ group: 'connect-idle', connector: 'idle', lagMs: null }] },
  ]);
});

test("the overview has a connector's warning", async () => {
  const context = simulated.contextOf();
  const { problems } = await run(
    calls.overview(new Input({}), { ...context, nowMs: context.nowMs + 600_000 }),
  );
  expect(problems).toContainEqual(
    expect.objectContaining({
      level: 'warn',
      connector: 'idle',
      message: expect.stringMatching(/^Connector idle: .*none of its topics has ever had a record/),
    }),
  );
});

test('the topics of a connector that do not exist are counted', async () => {
  await command('put', 'states', `status-connector-source ${RUNNING}`);
  await command('put', 'settings', 'connector-source {"properties":{"connector.class":"Source"}}');
  for (const [topic, count] of Object.entries({ a: '1 of its topics is', b: '2 of its topics are' })) {
    await command('put', 'states', `status-topic-${topic}:connector-source {"topic":{"name":"${topic}"}}`);
    expect((await detailOf('source')).problems).toContainEqual(expect.stringContaining(`${count} not shown`));
  }
});
