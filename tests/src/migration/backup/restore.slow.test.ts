import { rmSync } from 'node:fs';
import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { uuidOf } from '../../../../src/client/cluster';
import { offlineHost } from '../../../../src/data-dir/directory';
import { storeDirectory } from '../../../../src/data-dir/location';
import type { RecoveryStep } from '../../../../src/data-dir/recovery-plan';
import { applyRecovery } from '../../../../src/data-dir/recovery-steps';
import { clockEpoch } from '../../../../src/partition/raft/recovered';
import { useSites } from '../../../support/backup-sites';

const { path, run, start } = useSites();

test('offsets from several leader epochs are restored, and only one beyond its log is changed', async () => {
  const at = (partition: number, offset: number) => ({ topic: 't', partition, offset });
  const first = await start('data');
  await first.create('t', 4);
  for (const partition of [0, 1, 2, 3]) await first.write('t', ['a', 'b'], partition);
  await commitOffsets(first.cluster, 'g', [at(0, 0), at(1, 0), at(2, 2), at(3, 3)]);
  await run(`backup @backup -b ${first.address}`);
  const output = await run('restore @backup @second');
  expect(output.match(/committed offset .*?,/g)).toEqual(['committed offset 3 of t-3,']);
  expect(output).toContain('Running consumers will join their groups again');

  // Each restore begins a leader epoch, and the first partition gets the newest one.
  for (const [partition, from, to] of [
    [1, 'second', 'third'],
    [0, 'third', 'fourth'],
  ] as const) {
    const { address, cluster } = await start(from);
    await commitOffsets(cluster, 'g', [at(partition, 1)]);
    await run(`backup @of-${from} -b ${address}`);
    await run(`restore @of-${from} @${to}`);
  }
  expect(await committedOffsets((await start('fourth')).cluster, 'g')).toMatchObject([
    at(0, 1),
    at(1, 1),
    at(2, 2),
    at(3, 2),
  ]);
});

test.each([
  ['after the epochs of its partition alone have jumped', false, 2],
  ['before all epochs have jumped', true, 1],
])('an offset that was committed %s is restored as it was served', async (_, isBefore, offset) => {
  const commit = [{ topic: 't', partition: 0, offset: 2 }];
  const first = await start('data');
  await first.create('t');
  await first.write('t', ['a']);
  if (isBefore) await commitOffsets(first.cluster, 'g', commit);
  const steps: RecoveryStep[] = [];
  for (const name of isBefore ? ['t', '__consumer_offsets'] : ['t']) {
    const topicId = uuidOf((await first.cluster.topic(name)).id);
    const knownTerm = clockEpoch(Date.now());
    steps.push({ name, topicName: name, topicId, partition: 0, outcome: 'kept', knownTerm });
  }
  await first.stop();
  await applyRecovery(offlineHost(storeDirectory(path('data'))), steps, []);
  const { address, cluster, write } = await start('data');
  await write('t', ['b', 'c']);
  if (!isBefore) await commitOffsets(cluster, 'g', commit);
  expect(await committedOffsets(cluster, 'g')).toMatchObject([{ offset }]);
  await run(`backup @backup -b ${address}`);
  await run('restore @backup @restored');
  expect(await committedOffsets((await start('restored')).cluster, 'g')).toMatchObject([{ offset }]);
});

test('a start on restored nodes whose ids do not begin at 0 suggests a recovery only without a majority', async () => {
  await run(`backup @backup -b ${(await start('data')).address}`);
  const refusalOf = (name: string, nodes: number): Promise<string> =>
    start(name, { nodes }).then(
      () => 'started',
      (error) => error.message,
    );
  await run('restore @backup @low --node-ids 1,2,3');
  await run('restore @backup @high --node-ids 101,102,103');
  for (const [name, nodes] of [
    ['low', 3],
    ['low', 1],
    ['low/2', 1],
    ['high', 3],
  ] as const) {
    const refusal = await refusalOf(name, nodes);
    expect(refusal).not.toContain('cluster recover');
    expect(refusal).toContain('pyralog cluster restore BACKUP NEW_DIRECTORY --nodes 3');
  }
  rmSync(path('low/1'), { recursive: true });
  expect(await refusalOf('low/3', 1)).not.toContain('cluster recover');
  rmSync(path('low/2'), { recursive: true });
  expect(await refusalOf('low/3', 1)).toContain('--lost 1,2');
});
