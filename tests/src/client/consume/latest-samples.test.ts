import { buildBatch } from '../../../../protocol/batch';
import { latestSamples } from '../../../../src/client/consume/latest-samples';
import { SimulatedConsole } from '../../services/console/server/simulated-console';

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
