// One list of times, offsets and lags goes through every front end, against one broker.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { declareCommand, runCommand as runDeclared } from '../../src/cli/commands/commands';
import { runNamed } from '../../src/cli/kafka-tools/tools';
import { commitOffsets, committedOffsets } from '../../src/client/admin/groups';
import { logRanges } from '../../src/client/admin/offsets';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { Producer } from '../../src/client/produce/producer';
import { TransactionSession } from '../../src/client/produce/transaction-session';
import { Broker } from '../../src/embedded';
import { readManifest } from '../../src/migration/clone/manifest';
import { withTimeZones } from '../../src/services/console/page/core/local-time';
import { openTransaction, runCommand } from '../support/admin-broker';
import { ConsoleClient } from '../support/console-client';
import { waitUntil } from '../support/wait';

/** The log has the offsets 10 to 14, each at noon UTC of that day of February 2025. */
const [START, END] = [10, 15];
const datedTopic = (topic: string) => [
  { topic, partitions: 1, configs: { 'retention.ms': '-1' } },
  ...[10, 11, 12, 13, 14].map((offset) => ({
    topic,
    offset,
    value: '1',
    timestamp: Date.UTC(2025, 1, offset, 12),
  })),
];

/** As in a seed file, where a timestamp may be a string. */
const stampedSeed = (timestamp: string) => ({ topic: 'stamped', value: '1', timestamp: timestamp as never });

/** Each time with the offset that it stands for. */
const TIMES: readonly (readonly [string, number])[] = [
  ['1739361600000', 12],
  ['2025-02-12T12:00:00.001Z', 13],
  ['2025-02-12T13:00:00.000+01:00', 12],
  ['2025-02-12 07:00:00-05', 12],
  ['Wed, 12 Feb 2025 12:00:00 GMT', 12],
  ['1999-01-01T00:00:00.000Z', START],
  ['2025-06-01T00:00:00.000Z', END],
];
const WRONG_TIMES = [
  ['1739361600000000', 'looks like microseconds'],
  ['1739361600000000000', 'looks like nanoseconds'],
  ['20250212120000', 'looks like a date without separators'],
  ['12/02/2025', 'order of day and month'],
  ['Dec 26', 'no year'],
  ['2025-02-30T00:00:00.000Z', 'has no day 30'],
  ['2025-13-01T00:00:00.000Z', 'no month 13'],
  ['2025-02-12T25:00:00.000Z', 'not a time of day'],
  ['2025-02-12 12:00 IST', 'IST is unknown or ambiguous'],
] as const;
const POSITIONS: readonly (readonly [string, number])[] = [
  ...TIMES.map(([time, offset]) => [`@${time}`, offset] as const),
  ['@1739361600', 12],
  ['@2025-02-13', 13],
  // As timestamps of ListOffsets, -1 is the end of the log and -3 its newest record.
  ['@1969-12-31T23:59:59.999Z', START],
  ['@1969-12-31T23:59:59.997Z', START],
  ['@-1000y', START],
  ['start', START],
  ['end', END],
  ['+2', 12],
  ['+99', END],
  ['-2', 13],
  ['-99', START],
  ['3', START],
  ['12', 12],
  ['15', END],
];

let broker: Broker;
let cluster: Cluster;
let api: ConsoleClient;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-parity-'));
  broker = await Broker.start({
    adminPort: 0,
    rest: true,
    testControls: true,
    config: { 'offsets.topic.num.partitions': '1', 'transaction.state.log.num.partitions': '1' },
    seed: [
      ...datedTopic('t'),
      ...datedTopic('trimmed'),
      { topic: 'compacted', partitions: 1, configs: { 'cleanup.policy': 'compact' } },
      { topic: 'stamped', partitions: 1, configs: { 'retention.ms': '-1' } },
      ...TIMES.map(([timestamp]) => stampedSeed(timestamp)),
      { group: 'g', topic: 't', partition: 0, offset: 11 },
      { group: 'seeded', topic: 't', partition: 0, offset: 500 },
    ],
  });
  cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
  api = new ConsoleClient(broker.adminPort!);
});

afterAll(async () => {
  await cluster.close();
  await broker.stop();
  rmSync(folder, { recursive: true });
});

const POSITIONALS: Readonly<Record<string, string>> = {
  clone: ' <topic...>',
  consume: ' <topic...>',
  produce: ' <topic>',
};

/** @param more  Arguments that may contain spaces. */
function cli(line: string, ...more: string[]): Promise<string> {
  const name = line.split(' ')[0]!;
  const address =
    name === 'test' ? ['--admin', `127.0.0.1:${broker.adminPort}`] : ['-b', broker.bootstrapServers];
  return runCommand(
    (all) =>
      all.command(
        name + (POSITIONALS[name] ?? ''),
        '',
        (own) => declareCommand(name, own),
        (argv) => runDeclared(name, argv),
      ),
    [...line.split(' '), ...more, ...address],
  );
}

/** Rejects with the output if the command fails. */
async function cliJson(line: string, ...more: string[]) {
  const output = await cli(`${line} --json`, ...more);
  if (output.endsWith('exit 1\n')) throw new Error(output);
  return JSON.parse(output.replace(/^! .*\n/gm, '') || 'null');
}

async function kafkaTool(name: string, ...args: string[]): Promise<string> {
  let output = '';
  const print = async (text: string | Uint8Array): Promise<boolean> => {
    output += text;
    return true;
  };
  const terminal = { print, tell: print, input: Readable.from([]), isTyped: false };
  await runNamed(name, ['--bootstrap-server', broker.bootstrapServers, ...args], terminal);
  return output;
}

const consumerGroups = (...args: string[]) => kafkaTool('kafka-consumer-groups', ...args);

async function rest(path: string, body?: object) {
  const post = {
    method: 'POST',
    headers: { 'content-type': 'application/vnd.kafka.json.v2+json' },
    body: JSON.stringify(body),
  };
  const response = await fetch(`${broker.restUrl}${path}`, body && post);
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return JSON.parse(text);
}

const commit = (group: string, topic: string, offset: number) =>
  commitOffsets(cluster, group, [{ topic, partition: 0, offset }]);
const offsetOf = async (group: string) => (await committedOffsets(cluster, group))[0]!.offset;
const logOf = async (topic: string) => (await logRanges(cluster, [{ topic, partition: 0 }]))[0]!;

/** No case of the lists leads to offset 11, so a reset that does nothing is noticed. */
async function committedBy(reset: () => Promise<unknown>): Promise<number> {
  await commit('g', 't', 11);
  await reset();
  return offsetOf('g');
}

const kafkaReset = (...args: string[]) =>
  consumerGroups('--reset-offsets', '--execute', '--group', 'g', '--topic', 't', ...args);
const hasKafkaSyntax = (time: string): boolean => /T.*\.\d{3}/.test(time);

type FrontEnds = Readonly<Record<string, (text: string) => Promise<unknown>>>;

/** These move an offset after the end of the log to that end. */
const clamping: FrontEnds = {
  'group seek': (to) => committedBy(() => cliJson('group seek g', `--to=${to}`)),
  'console reset': (to) => committedBy(() => api.call('group/reset', { group: 'g', to, execute: true })),
  'the command that the console shows': async (to) => {
    const { command } = await api.call('group/reset', { group: 'g', to, execute: false });
    return committedBy(() => cliJson('group seek g', /--to=[^ ']+/.exec(command)![0]));
  },
  'console download': async (from) => END - (await api.stream('download', { topic: 't', from })).length,
  clone: async (from) => {
    const to = join(mkdtempSync(join(folder, 'case-')), 'clone');
    await cliJson('clone t --groups=', `--from=${from}`, `--to=${to}`);
    return readManifest(to).topics[0]!.partitions[0]!.startOffset;
  },
};
const forPositions: FrontEnds = {
  ...clamping,
  'topic trim': async (to) => (await cliJson('topic trim t --dry-run', `--to=${to}`))[0].startOffset,
  consume: async (from) => (await cliJson('consume t -e -n 1', `--offset=${from}`))?.offset ?? END,
};

async function firstMatch(request: object): Promise<number> {
  const lines = await api.stream('search', { topics: ['t'], query: '', ...request });
  return END - lines.flatMap((line) => ('records' in line ? line.records : [])).length;
}

const forTimes: FrontEnds = {
  'console search': (time) => firstMatch({ query: `time>="${time}"` }),
  'console page': async (time) => firstMatch(withTimeZones({ query: `time>="${time}"` }, '2025-06-01')),
  'HTTP read': async (time) =>
    END - (await rest(`/topics/t/records?timeout=0&timestamp=${encodeURIComponent(time)}`)).records.length,
};
const produceAt = (timestamp: string) => rest('/topics/stamped', { records: [{ value: 1, timestamp }] });

/** The result of a front end that fails is its message. */
async function expectOfAll(frontEnds: FrontEnds, text: string, expected: unknown): Promise<void> {
  const results: Record<string, unknown> = {};
  for (const [name, run] of Object.entries(frontEnds))
    results[name] = await run(text).catch((error: Error) => error.message);
  expect(results).toEqual(Object.fromEntries(Object.keys(frontEnds).map((name) => [name, expected])));
}

test.each(POSITIONS)('the position %s is offset %d', async (text, offset) => {
  await expectOfAll(forPositions, text, offset);
  if (/^\d+$/.test(text)) expect(await committedBy(() => kafkaReset('--to-offset', text))).toBe(offset);
  if (hasKafkaSyntax(text))
    expect(await committedBy(() => kafkaReset('--to-datetime', text.slice(1)))).toBe(offset);
});

test.each(TIMES)('a search for the time %s begins at offset %d', (time, offset) =>
  expectOfAll(forTimes, time, offset),
);

test('seeds and the HTTP API store the same timestamps', async () => {
  for (const [time] of TIMES) await produceAt(time);
  const expected = TIMES.map(([time]) => `${Number(time) || Date.parse(time)},`).join('');
  expect(await cli('consume stamped -e -f %T,')).toBe(expected.repeat(2));
});

test.each(WRONG_TIMES)('the time %s is an error: %s', async (time, cause) => {
  const trim = (to: string) => cliJson('topic trim t', `--to=${to}`);
  await expectOfAll({ ...forPositions, trim }, `@${time}`, expect.stringContaining(cause));
  const seed = async (timestamp: string) => (await Broker.start({ seed: [stampedSeed(timestamp)] })).stop();
  await expectOfAll({ ...forTimes, produceAt, seed }, time, expect.stringContaining(cause));
  // `produce` takes any whole number, with a warning.
  if (!Number.isSafeInteger(Number(time)))
    expect(await cli('produce t', `--timestamp=${time}`)).toContain(cause);
  expect(await kafkaReset('--to-datetime', time)).toContain('ParseException');
  expect(await logOf('t')).toMatchObject({ startOffset: START, endOffset: END });
});

test('an offset after the end moves a group to the end with a warning, and trims nothing', async () => {
  await expectOfAll(clamping, '500', END);
  expect(await committedBy(() => kafkaReset('--to-offset', '500'))).toBe(END);
  const warning = 'Offset 500 is after the end of t-0, so the new offset is 15';
  expect(await cli('group seek g --to 500')).toContain(warning);
  expect((await api.call('group/reset', { group: 'g', to: '500', execute: false })).warnings).toEqual([
    warning,
  ]);
  // A seed states an offset instead of asking for a position, so it is kept.
  expect(await offsetOf('seeded')).toBe(500);
  expect(await cli('group seek g --to-group seeded')).toContain(warning);
  for (const line of ['topic trim t --to 16', 'topic trim t --to 16 --dry-run'])
    await expect(cliJson(line)).rejects.toThrow('the log ends at offset 15');
  expect(await logOf('t')).toMatchObject({ startOffset: START });
});

test('a copy from a group without offsets does not suggest --topic, which cannot help', async () => {
  expect(await cli('group seek g --to-group missing')).toContain('has no committed offsets to copy');
});

test('a time without its @ is not taken for an offset', () =>
  expectOfAll(clamping, '1739361600', expect.stringContaining('write @1739361600')));

describe('--dry-run', () => {
  test.each([
    ['topic trim t --to end', /t +0 +15 +15 +5\n/],
    ['topic trim t --to @2205-02-12', /2205-02-12T00:00:00.000Z, which is in the future/],
    ['topic trim compacted --to end', /POLICY_VIOLATION.*exit 1/s],
    ['topic delete t', /t would be deleted, with up to 5 records in 1 partition/],
    ['topic delete missing', /UNKNOWN_TOPIC.*exit 1/s],
    ['group seek g --to @2025-02-13', /is 2025-02-13T00:00:00.000Z.*t +0 +11 +13\n/s],
    ['group delete g', /g would be deleted, with 1 offset/],
    ['group delete missing', /GROUP_ID_NOT_FOUND.*exit 1/s],
    ['consume t -g g -e -f %o,', /^11,12,13,14,.*Dry run/s],
    ['topic alter t --set retention.ms=soon', /INVALID_CONFIG.*exit 1/s],
    ['topic alter t -r 1', /checks only settings.*exit 1/s],
    ['cluster abandon t', /No partition would be restarted/],
    ['test reset', /\nt +0 +10 +15 /],
    ['test apply-retention t', /\nt +0 +10 +15 /],
    ['test compact t', /does not include compact/],
    ['test restore missing', /there is no state.*exit 1/s],
  ])('%s changes nothing', async (line, output) => {
    expect(await committedBy(async () => expect(await cli(`${line} --dry-run`)).toMatch(output))).toBe(11);
    expect(await logOf('t')).toMatchObject({ startOffset: START, endOffset: END });
  });

  test('a trim prints what its dry run printed', async () => {
    const rows = [{ topic: 'trimmed', partition: 0, startOffset: 12, endOffset: END, deleted: 2 }];
    expect(await cliJson('topic trim trimmed --to @1739361600 --dry-run')).toEqual(rows);
    expect(await cliJson('topic trim trimmed --to @1739361600')).toEqual(rows);
    expect(await logOf('trimmed')).toMatchObject({ startOffset: 12 });
  });

  test('a setting keeps its value', async () => {
    expect(await cli('topic alter t --set retention.ms=1 --dry-run')).toContain('t would be altered');
    expect((await cliJson('topic describe t'))[0].configs['retention.ms']).toBe('-1');
  });

  test('a transaction stays open', async () => {
    const transaction = await openTransaction(cluster, 'kept', 'kept');
    expect(await cli('transaction abort kept --dry-run')).toContain('kept would be aborted in kept-0');
    await expect(transaction.commit()).resolves.toBeUndefined();
  });
});

describe('lag', () => {
  beforeAll(async () => {
    for (const topic of ['ended', 'open']) {
      await (await openTransaction(cluster, topic, topic)).commit();
      await openTransaction(cluster, topic, topic);
    }
    // This leaves a record, its commit marker, an aborted record and its marker.
    await TransactionSession.open(cluster, 'ended', 60_000);
    await waitUntil('the abort marker', async () => (await logOf('ended')).endOffset === 4);
  });

  const forLags: FrontEnds = {
    'group describe': async (group) => (await cliJson(`group describe ${group}`))[0].partitions[0].lag,
    explain: async (group) =>
      Number(
        /, (?:(\d+) behind|at the end|nothing to read)/.exec(await cli(`explain --group ${group}`))![1] ?? 0,
      ),
    'console group': async (group) => (await api.call('group', { group })).lag,
    'console list': async (group) =>
      (await api.call('groups', {})).groups.find((one) => one.group === group)!.lag,
    'HTTP API': async (group) =>
      (
        await rest(
          `/v3/clusters/${(await cluster.describe([])).clusterId}/consumer-groups/${group}/lag-summary`,
        )
      ).total_lag,
  };

  test.each([
    ['inside the log', 't', 12, 3, 3],
    ['at the end', 't', 15, 0, 0],
    ['before the start', 't', 0, 5, 15],
    ['after the end', 't', 20, 0, -5],
    ['before a committed record', 'ended', 0, 4, 4],
    ['before markers and an aborted record', 'ended', 1, 0, 3],
    ['before a marker and an open transaction', 'open', 1, 2, 2],
  ])('of an offset %s', async (_, topic, offset, lag, kafkaLag) => {
    const group = `${topic}-${offset}`;
    await commit(group, topic, offset);
    await expectOfAll(forLags, group, lag);
    const state = await broker.test
      .waitForZeroLag(group, { timeout: 0 })
      .catch((error: Error) => error.message);
    expect(state).toContain(kafkaLag < 0 ? 'beyond its end' : lag === 0 ? 'its lag is 0' : `has lag ${lag} `);
    const row = (await consumerGroups('--describe', '--group', group))
      .split('\n')
      .find((line) => line.startsWith(group));
    expect(Number(row!.split(/ +/)[5])).toBe(kafkaLag);
  });

  test('of more partitions with only a marker left than one list reads', async () => {
    const topic = 'wide';
    const offsets = Array.from({ length: 210 }, (_, partition) => ({ topic, partition, offset: 1 }));
    await cliJson(`topic create wide -p ${offsets.length}`);
    const transaction = await TransactionSession.open(cluster, topic, 60_000);
    const producer = new Producer(cluster, {
      topic,
      acks: -1,
      compression: 0,
      partition: null,
      allowAutoTopicCreation: false,
      transaction,
    });
    await producer.start();
    await producer.write(
      offsets.map(({ partition }) => ({ partition, timestamp: Date.now(), key: null, value: null })),
    );
    await transaction.commit();
    await waitUntil('the markers', async () =>
      (await logRanges(cluster, offsets)).every((log) => log.endOffset === 2),
    );
    await commitOffsets(cluster, 'wide', offsets);
    const listed = async () => (await api.call('topic', { topic })).groups;
    expect(await listed()).toEqual([{ group: 'wide', lag: 10, isLagEstimate: true }]);
    expect(await listed()).toEqual([{ group: 'wide', lag: 0, isLagEstimate: false }]);
    await expectOfAll(forLags, 'wide', 0);
    await cliJson('topic delete wide');
  });
});

describe.each(['OFFSET_NOT_AVAILABLE', 'NOT_LEADER_OR_FOLLOWER'] as const)(
  '%s during an election',
  (error) => {
    test.each(
      Object.entries({
        'topic describe': () => cli('topic describe t'),
        'topic delete': () => cli('topic delete t --dry-run'),
        'group describe': () => cli('group describe g'),
        consume: () => cli('consume t -e'),
        'kafka-get-offsets': () => kafkaTool('kafka-get-offsets', '--topic', 't'),
        'kafka-consumer-groups': () => consumerGroups('--describe', '--group', 'g'),
        'the HTTP API': () => rest('/topics/t/partitions/0/offsets'),
      }),
    )('does not change the output of %s', async (_, report) => {
      const expected = await report();
      const id = broker.test.fault({ api: 'ListOffsets', error, times: 2 });
      try {
        expect(await report()).toEqual(expected);
        expect(broker.test.faults()).toMatchObject([{ hits: 2 }]);
      } finally {
        broker.test.removeFault(id);
      }
    });
  },
);

// This is the last test, because it resets the broker.
test('commands that delete print what they have changed', async () => {
  const changedBy = async (line: string) => (await cliJson(`test ${line}`)).changedPartitions;
  const change = (offsetsBefore: number, offsetsAfter: number, topic = 't') =>
    expect.objectContaining({ topic, offsetsBefore, offsetsAfter });
  await api.call('produce', {
    topic: 'compacted',
    lines: `{"key":"k","value":"${'v'.repeat(100)}"}\n`.repeat(10),
  });
  const [{ bytesAfter, bytesBefore }] = await changedBy('compact compacted');
  expect(bytesBefore - bytesAfter).toBeGreaterThan(800);
  expect(await changedBy('compact compacted')).toEqual([]);
  expect(await cli('topic delete compacted')).toBe(
    'compacted deleted\n! compacted had up to 10 records in 1 partition\n',
  );
  expect(await cli('group delete g')).toBe('g deleted\n! g had 1 offset\n');
  expect(await cli('test apply-retention t')).toContain('no changed partitions');
  await cliJson('test snapshot full');
  await cliJson('topic alter t --set retention.ms=1');
  expect(await changedBy('apply-retention t')).toEqual([change(5, 0)]);
  expect(await changedBy('restore full')).toContainEqual(change(0, 5));
  expect(await changedBy('reset')).toContainEqual(change(4, 0, 'ended'));
  await cliJson(`test stop-node ${(await api.call('session', {})).nodeId}`);
  expect(await cli('test reset --dry-run')).toContain('All data would be deleted');
  expect(await cli('test reset')).toContain('Reset the data');
});
