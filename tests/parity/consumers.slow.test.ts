// Every consumer follows one topic through the same events, and must get each record exactly once.
import { committedOffsets } from '../../src/client/admin/groups';
import { availableEndOffsets, partitionKey } from '../../src/client/admin/offsets';
import { pause } from '../../src/client/cluster';
import { consumerOf } from '../../src/demo/demo';
import { waitUntil } from '../support/wait';
import { consumerEvents, type Reads, Site, valuesFor } from './consumer-events';

const TOOL = 'kafka-console-consumer --from-beginning --command-property metadata.max.age.ms=500';
const commands: Readonly<Record<string, Reads>> = {
  'consume orders --timeout 120000': {},
  'consume orders -g cli --timeout 120000': {},
  [`${TOOL} --topic orders`]: { isUncommitted: true },
  [`${TOOL} --include orders.* --group tool --isolation-level read_committed`]: { hasPattern: true },
};

/** These print only a count, when the record after the last event arrives. */
const countOf = (reads: Reads): number =>
  valuesFor(consumerEvents, { ...reads, isUncommitted: true }).length + 1;
const loads = [
  `perf consume orders --timeout 600000 --records ${countOf({})}`,
  `kafka-consumer-perf-test --include orders.* --group perf --timeout 600000 --num-records ${countOf({ hasPattern: true })}`,
];

let site: Site;
let running: ReturnType<Site['runOwn']>[];
let loading: typeof running;
let isOver = false;
let demo: Promise<void>;
const httpValues: string[] = [];

async function rest(path: string, body?: object) {
  const post = {
    method: 'POST',
    headers: { 'content-type': 'application/vnd.kafka.v2+json' },
    body: JSON.stringify(body),
  };
  const response = await fetch(`${site.broker.nodes[0]!.restUrl}/consumers/http${path}`, body && post);
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text && JSON.parse(text);
}

async function readHttp(): Promise<string[]> {
  const records: { value: string }[] = await rest('/instances/c/records?timeout=200');
  httpValues.push(...records.map(({ value }) => Buffer.from(value, 'base64').toString()));
  return httpValues.toSorted();
}

/** The demo prints nothing, so its offsets show how far it is. */
async function hasDemoCaughtUp(): Promise<boolean> {
  const partitions = [0, 1].map((partition) => ({ topic: 'orders', partition }));
  const ends = await availableEndOffsets(site.cluster, partitions);
  const committed = await committedOffsets(site.cluster, 'demo');
  return (
    ends.size > 0 &&
    committed.filter((one) => ends.get(partitionKey(one)) === one.offset).length === ends.size
  );
}

beforeAll(async () => {
  site = await Site.start(['cli', 'tool', 'perf', 'http', 'demo']);
  running = Object.keys(commands).map((line) => site.runOwn(line));
  loading = loads.map((line) => site.runOwn(line));
  await rest('', {
    name: 'c',
    'isolation.level': 'read_committed',
    'topic.metadata.refresh.interval.ms': 500,
  });
  await rest('/instances/c/subscription', { topic_pattern: 'orders.*' });
  // The demo starts a client again after any failure.
  demo = (async () => {
    while (!isOver) await consumerOf('demo', 100)(site.cluster).catch(() => pause(100));
  })();
});

afterAll(async () => {
  isOver = true;
  await site.stop();
  await demo;
});

test.each(consumerEvents)('$name', async (event) => {
  await event.apply(site);
  const past = consumerEvents.slice(0, consumerEvents.indexOf(event) + 1);
  for (const [index, [line, reads]] of Object.entries(commands).entries()) {
    const { output, values } = running[index]!;
    const expected = valuesFor(past, reads);
    await waitUntil(line, () => values().length >= expected.length, { state: () => output });
    expect([line, values()]).toEqual([line, expected]);
  }
  const expected = valuesFor(past, { hasPattern: true });
  await waitUntil('the HTTP API', async () => (await readHttp()).length >= expected.length);
  expect(await readHttp()).toEqual(expected);
  if (event.blocksCommits)
    await waitUntil('a failed commit', () => running[1]!.output.stderr.includes('Group cli'));
  else await waitUntil('the demo', hasDemoCaughtUp, { intervalMs: 100 });
  // The loads print nothing that shows how far they are, and must not lose a partition to the next event.
  if (event.name === 'the return of the leader')
    await waitUntil(
      'the load in a group',
      async () =>
        (await committedOffsets(site.cluster, 'perf')).find(({ partition }) => partition === 1)?.offset === 2,
      { intervalMs: 100 },
    );
});

test('the loads have counted each record once', async () => {
  expect(loading.map(({ child }) => child.exitCode)).toEqual([null, null]);
  await site.write(['last']);
  expect(await Promise.all(loading.map(({ exitCode }) => exitCode))).toEqual([0, 0]);
  expect(loading.map(({ output }) => output.stdout)).toEqual([
    expect.stringMatching(`\\n *${countOf({})} `),
    expect.stringContaining(`, ${countOf({ hasPattern: true })}, `),
  ]);
});

test('an interrupt ends each command with its usual exit code', async () => {
  for (const { child } of running) child.kill('SIGINT');
  expect(await Promise.all(running.map(({ exitCode }) => exitCode))).toEqual([0, 0, 130, 130]);
});
