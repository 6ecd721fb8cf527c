import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { carryOut, surveyDirectory } from '../../../src/data-dir/recover';
import { Broker } from '../../../src/embedded';
import { numbersBelow, readNumbers, writeNumbers } from '../../support/numbered-records';

const config = { 'journal.file.bytes': 1 << 20, 'offsets.topic.num.partitions': 1 };

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-rescue-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

test.each([
  { nodes: 3, survivors: [0], outcomes: 'kept,kept' },
  { nodes: 4, survivors: [0, 3], outcomes: 'dropped,dropped,kept,kept' },
])('$nodes nodes go on after the loss of two voters', async ({ outcomes, nodes, survivors }) => {
  const options = {
    nodes,
    config: { ...config, 'default.replication.factor': nodes, 'min.insync.replicas': nodes },
    storage: { directory: folder },
    log: 'silent',
  } as const;
  const before = await Broker.start(options);
  await writeNumbers(before.bootstrapServers, 't', (count) => count < 10);
  await before.stop();
  const lost = [1, 2];
  for (const nodeId of lost) rmSync(join(folder, String(nodeId)), { recursive: true });
  const survey = (ids: readonly number[]) => surveyDirectory(join(folder, '0'), ids, async (steps) => steps);
  await expect(survey([0, 1])).rejects.toThrow('belongs to node 0');
  await expect(survey([9])).rejects.toThrow('no node 9');
  expect(await survey([1])).toEqual([]);
  const found: string[] = [];
  for (const nodeId of survivors) {
    const directory = join(folder, String(nodeId));
    await surveyDirectory(directory, lost, async (steps) => {
      found.push(...steps.map(({ outcome }) => outcome));
      await carryOut(directory, steps);
    });
  }
  expect(found.sort().join()).toBe(outcomes);
  const after = await Broker.start(options);
  const numbers = await readNumbers(after.bootstrapServers, 't');
  await after.stop();
  expect(numbers).toEqual(numbersBelow(10));
});
