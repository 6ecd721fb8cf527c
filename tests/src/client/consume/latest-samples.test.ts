import { ErrorCode } from '../../../../protocol';
import { buildBatch } from '../../../../protocol/batch';
import { deleteRecords } from '../../../../src/client/admin/topics';
import { latestSamples } from '../../../../src/client/consume/latest-samples';
import { SimulatedConsole } from '../../services/console/server/simulated-console';
import { closeLogs, type Log, type LogOptions, record, serveLogs } from '../scripted-logs';

const simulated = new SimulatedConsole(1);
const downFrom = (first: number, length: number) => Array.from({ length }, (_, at) => first - at);

/** The timestamp of a record is its offset. */
const timestampsOf = async (candidates: number[], user?: string) => {
  const samples = await simulated.cluster.until(
    latestSamples({
      cluster: simulated.contextOf(user).cluster,
      topic: 't',
      isCandidate: ({ offset }) => candidates.includes(offset),
      sampleOf: ({ timestamp }) => ({ timestamp }),
    }),
  );
  return samples === 'denied' ? samples : samples.map(({ timestamp }) => timestamp);
};

beforeAll(async () => {
  const { cluster, commands } = await simulated.start();
  await cluster.until(commands.create!('t', '[[1]]'));
  await cluster.until(commands.allow!('writer', 'WRITE TOPIC t'));
  const records = Array.from({ length: 2_100 }, (_, timestamp) => ({ timestamp, key: null, value: null }));
  await cluster.until(simulated.append('t-0', [buildBatch({ baseOffset: 0, records })]));
});

test.each([
  ['the last 15 offsets', [2_084, 2_085, 2_099], [2_099, 2_085]],
  ['else the last 1,000', [0, 1_099, 1_100, 2_084], [2_084, 1_100]],
  ['else the first 1,000', [0, 999, 1_000], [999, 0]],
  ['at most 15 records', downFrom(2_000, 20), downFrom(2_000, 15)],
])('samples come from %s', async (_, candidates, expected) => {
  expect(await timestampsOf(candidates)).toEqual(expected);
});

test('sampling needs the Read permission', async () => {
  expect(await timestampsOf([], 'writer')).toBe('denied');
});

afterEach(closeLogs);

async function sample(
  logs: Log[],
  options: LogOptions = {},
  isWanted = (_timestamp: number): boolean => true,
) {
  const { cluster, fetches } = await serveLogs({ t: logs }, options);
  const seen: number[] = [];
  const samples = await latestSamples({
    cluster,
    topic: 't',
    reading: { limits: { batchSizeBytesMax: 1e6, headersMax: 0 } },
    isCandidate: () => true,
    sampleOf({ timestamp }) {
      seen.push(timestamp);
      return isWanted(timestamp) ? { timestamp } : null;
    },
  });
  return {
    fetches,
    seen,
    timestamps: samples === 'denied' ? samples : samples.map(({ timestamp }) => timestamp),
  };
}

test.each<[string, Log[], LogOptions, number[]]>([
  ['the four longest partitions', [[9], [1, 5], [2, 6], [3, 7], [4, 8]], {}, downFrom(8, 8)],
  ['the latest 15 of all partitions', [downFrom(10, 10), downFrom(20, 10)], {}, downFrom(20, 15)],
  ['four fetches', [[1, 2, 3, 4, 5]], { recordsPerFetch: 1 }, [4, 3, 2, 1]],
  ['the records before one that exceeds a limit', [[1, record(2, null, null, ['a', 'b']), 3]], {}, [1]],
  ['no log that has shrunk meanwhile', [[1]], { errors: { 'Fetch t': ErrorCode.OFFSET_OUT_OF_RANGE } }, []],
])('sampling uses %s', async (_, logs, options, expected) => {
  expect((await sample(logs, options)).timestamps).toEqual(expected);
});

test('a longer search repeats no record, and tries 15 records of a fetch', async () => {
  const { fetches, seen } = await sample([downFrom(40, 40)], {}, () => false);
  expect(seen).toEqual([...downFrom(15, 15), ...downFrom(30, 15)]);
  expect(fetches.map(({ offset }) => offset)).toEqual([25, 0]);
});

test('other errors are passed on', async () => {
  await expect(sample([[1]], { errors: { 'Fetch t': ErrorCode.INVALID_REQUEST } })).rejects.toThrow(
    'INVALID_REQUEST',
  );
});

test('partitions that retention has emptied do not displace a shorter one', async () => {
  const { cluster, commands } = simulated;
  const client = simulated.clientNamed('test');
  await cluster.until(commands.create!('trimmed', '[[1],[1],[1],[1],[1]]'));
  const topic = await cluster.until(client.topic('trimmed'));
  for (const [partition, count] of [2, 2, 2, 2, 1].entries()) {
    const records = Array(count).fill(record(partition, null));
    await cluster.until(simulated.append(`trimmed-${partition}`, [buildBatch({ baseOffset: 0, records })]));
  }
  await cluster.until(deleteRecords(client, topic, new Map([0, 1, 2, 3].map((partition) => [partition, 2]))));
  const samples = latestSamples({
    cluster: client,
    topic: 'trimmed',
    isCandidate: () => true,
    sampleOf: ({ timestamp }) => ({ timestamp }),
  });
  expect(await cluster.until(samples)).toEqual([{ timestamp: 4 }]);
});
