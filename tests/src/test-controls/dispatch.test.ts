// The words of a test over HTTP, as a program in any language says them, and in a file.
import { createTopic } from '../../../src/client/admin/topics';
import { Cluster } from '../../../src/client/cluster';
import { Broker } from '../../../src/embedded';
import { TestControls } from '../../../src/test-controls/controls';
import { injectFaults } from '../../../src/test-controls/fault-file';

let broker: Broker;
beforeAll(async () => {
  broker = await Broker.start({ adminPort: 0, testControls: true });
});
afterAll(() => broker.stop());

async function say(
  word: string,
  body = '',
  headers: Readonly<Record<string, string>> = {},
): Promise<unknown> {
  const response = await fetch(`http://127.0.0.1:${broker.adminPort}/test/${word}`, {
    method: 'POST',
    body,
    headers,
  });
  return [response.status, await response.json()];
}

test('each word does what it does in a program', async () => {
  const before = broker.test.now();
  expect(await say('advance', '{"duration":"2h"}')).toEqual([
    200,
    { time: expect.any(String), frozen: false },
  ]);
  expect(broker.test.now() - before).toBeGreaterThanOrEqual(7_200_000);
  expect(await say('freeze')).toMatchObject([200, { frozen: true }]);
  expect(await say('resume')).toMatchObject([200, { frozen: false }]);

  const rule = { api: 'Fetch', delay: '1s', times: 2 };
  expect(await say('fault', JSON.stringify(rule))).toEqual([200, { id: 1 }]);
  const ordered = { id: 1, rule, seen: 0, hits: 0, isOver: false };
  expect(await say('faults')).toEqual([200, { faults: [ordered] }]);
  expect(broker.test.faults()).toEqual([ordered]);
  await say('remove-fault', '{"id":1}');
  expect(broker.test.faults()).toEqual([]);

  await say('snapshot', '{"name":"base"}');
  expect(await say('snapshots')).toEqual([200, { snapshots: ['base'] }]);
  expect(await say('restore', '{"name":"base"}')).toMatchObject([200, {}]);
  expect(await say('reset')).toMatchObject([200, {}]);
});

test.each([
  ['advanse', '', 'there is no command "advanse"; did you mean advance?'],
  ['advance', '', 'advance: duration is missing'],
  [
    'advance',
    '{"duration":"soon"}',
    'advance: "soon": expected milliseconds, or a duration such as 30s, 2h, 7d',
  ],
  ['advance', '{"time":1}', 'advance: there is no argument "time"; there are duration'],
  ['compact', '{"topic":["t"]}', 'compact: topic: ["t"]: expected a text'],
  ['freeze', '[]', 'freeze: expected an object with its arguments'],
  ['remove-fault', '{"id":7}', 'there is no fault 7'],
  ['advance', '{"duration":"99999999w"}', 'advance: "99999999w": the clock cannot go beyond the year 9999'],
  ['replay', '{"recording":[]}', 'replay: the recording has no requests'],
])('%s %s: %s', async (word, body, error) => {
  expect(await say(word, body)).toEqual([400, { error }]);
});

test.each([{ times: 1 }, { skip: 2 }, { probability: 0.5 }])(
  '%j is rejected for a full disk, and accepted for a slow or failing one',
  (frequency) => {
    const controls = new TestControls();
    expect(() => controls.fault({ disk: 'full', ...frequency })).toThrow(
      'cannot be combined with disk: full',
    );
    for (const disk of ['slow', 'failing']) controls.fault({ disk, delay: 1, ...frequency });
    expect(controls.faults()).toHaveLength(2);
  },
);

test('a topic can be created as soon as the fault of a full disk has been removed', async () => {
  const client = new Cluster({
    bootstrap: [{ host: '127.0.0.1', port: broker.port }],
    clientId: 'test',
    timeoutMs: 30_000,
  });
  const create = (name: string) =>
    createTopic(client, { name, partitions: 1, replicationFactor: 1, configs: [], assignments: [] }, false);
  const removals = [() => say('remove-fault'), () => broker.test.removeFault()];
  try {
    for (const [at, remove] of removals.entries()) {
      broker.test.fault({ disk: 'full' });
      await expect(create(`after-${at}`)).rejects.toThrow('is full');
      await remove();
      await create(`after-${at}`);
    }
  } finally {
    await client.close();
  }
});

test('a body that is no JSON, a web page, a broker that is not for tests', async () => {
  expect(await say('advance', '{')).toMatchObject([
    400,
    { error: expect.stringContaining('is not valid JSON') },
  ]);
  const page = { origin: 'http://example.com' };
  expect(await say('freeze', '', page)).toEqual([403, { error: 'web pages may not control the broker' }]);
  const other = await Broker.start({ adminPort: 0 });
  const response = await fetch(`http://127.0.0.1:${other.adminPort}/test/freeze`, { method: 'POST' });
  expect(response.status).toBe(404);
  await other.stop();
});

test('a file of faults, and where it is wrong', () => {
  const controls = new TestControls();
  injectFaults(controls, 'f.yaml', '- { api: Produce, delay: 2s }\n# The disk.\n- disk: slow\n  delay: 5\n');
  expect(controls.faults().map(({ rule }) => rule)).toEqual([
    { api: 'Produce', delay: '2s' },
    { disk: 'slow', delay: 5 },
  ]);
  const mistakes = (text: string) => () => injectFaults(controls, 'f.yaml', text);
  expect(mistakes('- close: true\n- api: Produce\n  clos: true\n')).toThrow(
    'f.yaml:2: clos: unknown field; did you mean close?',
  );
  expect(mistakes('api: Produce')).toThrow('f.yaml: expected a list of faults');
  expect(mistakes('- a: [')).toThrow('f.yaml:1: ');
});
