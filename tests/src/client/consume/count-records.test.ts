import { logRanges } from '../../../../src/client/admin/offsets';
import { shiftByRecords } from '../../../../src/client/consume/count-records';
import { SeededRandom } from '../../../sim/random';
import { useFastClock } from '../../../support/fast-clock';
import { SimulatedConsole } from '../../services/console/server/simulated-console';

useFastClock();

/** Plain, committed and aborted batches with the gaps that compaction leaves, in the notation of `logOf`. */
function randomLog(random: SeededRandom) {
  const words: string[] = [];
  const received: number[] = [];
  let end = 0;
  for (let producerId = 1; producerId <= 6; producerId++) {
    const values = random.pick(['a', 'ab', 'a_c', '__c', 'a__']);
    const outcome = random.pick([null, 'COMMIT', 'ABORT']);
    if (outcome !== 'ABORT')
      received.push(...[...values].flatMap((value, at) => (value === '_' ? [] : end + at)));
    words.push(`${end}:${values}${outcome === null ? '' : `/${producerId}`}`);
    end += values.length;
    if (outcome !== null) words.push(`${end++}:${outcome}/${producerId}`);
  }
  return { text: words.join(' '), received, end };
}

async function shifterOver(text: string) {
  const simulated = await new SimulatedConsole(1).start();
  const { cluster, commands } = simulated;
  await cluster.until(commands.create!('t', '[[1]]'));
  await cluster.until(commands.append!('t-0', text));
  const client = simulated.clientNamed('tool');
  const [log] = await cluster.until(logRanges(client, [{ topic: 't', partition: 0 }]));
  return (from: number, by: number) => cluster.until(shiftByRecords(client, log!, from, by));
}

test.each([1, 2, 3, 4])('a shift counts the records that a consumer receives (seed %i)', async (seed) => {
  const random = new SeededRandom(seed);
  const { end, received, text } = randomLog(random);
  const shift = await shifterOver(text);
  for (let from = 0; from <= end; from++) {
    const [before, after] = [received.filter((one) => one < from), received.filter((one) => one >= from)];
    const by = random.pick([1, 1, 2, 5]);
    expect([text, from, by, await shift(from, by), await shift(from, -by)]).toEqual([
      text,
      from,
      by,
      { offset: after.length < by ? end : after[by - 1]! + 1, count: Math.min(by, after.length) },
      { offset: before.at(-by) ?? 0, count: Math.min(by, before.length) },
    ]);
  }
});

test('a shift does not guess how an open transaction ends', async () => {
  const shift = await shifterOver('0:a 1:b/7 2:c');
  expect(await shift(0, 1)).toEqual({ offset: 1, count: 1 });
  await expect(shift(0, 2)).rejects.toThrow('a transaction is still open at offset 1');
});
