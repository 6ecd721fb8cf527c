import { download } from '../../../../../src/services/console/server/download';
import { Input } from '../../../../../src/services/console/server/input';
import { produce } from '../../../../../src/services/console/server/produce';
import { readRows } from '../../../../../src/services/console/server/rows';
import { search } from '../../../../../src/services/console/server/search';
import { SeededRandom } from '../../../../sim/random';
import { SimulatedConsole } from './simulated-console';

const simulated = new SimulatedConsole(1);
const run = <T>(work: Promise<T>): Promise<T> => simulated.cluster.until(work);

function all<T>(stream: AsyncGenerator<T>): Promise<T[]> {
  const read = async (): Promise<T[]> => {
    const items: T[] = [];
    for await (const item of stream) items.push(item);
    return items;
  };
  return run(read());
}

beforeAll(async () => {
  await simulated.start();
  await run(simulated.commands.create!('t', '[[1],[1]]'));
});

test('a download and a search find the same records of a period, whatever the order of their timestamps', async () => {
  const random = new SeededRandom(1);
  const someTime = (): number => Date.UTC(2020, 0, 1) + 1_000 * random.below(40);
  const records = Array.from({ length: 60 }, (_, at) => ({
    partition: at % 2,
    timestamp: someTime(),
    value: `${at}`,
  }));
  for (let at = 0; at < records.length; at += 10) {
    const lines = records.slice(at, at + 10).map((record) => JSON.stringify(record));
    await run(produce(new Input({ topic: 't', lines: lines.join('\n') }), simulated.contextOf()));
  }
  for (let round = 0; round < 15; round++) {
    const [from, to] = [someTime(), someTime()].sort() as [number, number];
    const expected = records
      .filter(({ timestamp }) => timestamp >= from && timestamp < to)
      .map(({ value }) => value);
    const query = `time>=${from} time<${to}`;
    const found = await all(search(new Input({ topics: ['t'], query }), simulated.contextOf()));
    expect(found.flatMap((line) => line.records.map(({ value }) => value!.text)).sort()).toEqual(
      expected.sort(),
    );
    for (const request of [{ from: `@${from}`, to: `@${to}` }, { query }]) {
      const pieces = await all(download(new Input({ topic: 't', ...request }), simulated.contextOf()));
      const lines = pieces.join('').split('\n').slice(0, -1);
      expect(lines.map((line) => JSON.parse(line).value).sort()).toEqual(expected);
    }
  }
});

test.each(['42', 'yesterday'])('the rows at %s are refused without a suggestion of offsets', async (at) => {
  await expect(all(readRows(new Input({ topic: 't', at }), simulated.contextOf()))).rejects.toThrow(
    /^at: expected a time, such as @-15m$/,
  );
});
