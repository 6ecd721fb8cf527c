import { clusterCommand } from '../../../../src/cli/commands/cluster';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';
import { freePorts } from '../../../support/ports';
import { waitUntil } from '../../../support/wait';

test('cluster abandon without --partitions restarts the partitions whose only disk is gone', async () => {
  const ports = await freePorts(4);
  const address = (at: number): string => `127.0.0.1:${ports[at]}`;
  const start = (nodeId: number): Promise<Broker> =>
    Broker.start({
      log: 'silent',
      config: {
        'node.id': nodeId,
        listeners: `PLAINTEXT://${address(2 * nodeId)},CONTROLLER://${address(2 * nodeId + 1)}`,
        'controller.listener.names': 'CONTROLLER',
        'controller.quorum.voters': `0@${address(1)}`,
        'cluster.balance': false,
        'cluster.silence.limit.ms': 5_000,
      },
    });
  const run = (declare: Parameters<typeof runCommand>[0], line: string): Promise<string> =>
    runCommand(declare, [...line.split(' '), '-b', address(0)]);
  const leaderless = async (): Promise<number> =>
    Number(/(\d+) without a leader/.exec(await run(clusterCommand, 'status'))?.[1]);

  await using _controller = await start(0);
  {
    await using _lost = await start(1);
    await run(topicCommand, 'create t -p 2 -r 1');
    await waitUntil('both partitions to have leaders', async () => (await leaderless()) === 0);
  }
  // Its storage was in memory, so the broker returns empty.
  await using _empty = await start(1);
  await waitUntil('one partition to have no leader', async () => (await leaderless()) === 1);
  await waitUntil('the status to suggest the command', async () =>
    (await run(clusterCommand, 'status')).includes('pyralog cluster abandon'),
  );

  expect(await run(clusterCommand, 'abandon t --dry-run')).toMatch(/^t-[01] has no leader.*\n! Dry run/);
  expect(await run(clusterCommand, 'abandon t')).toMatch(/^t-[01] starts again at offset 0\n$/);
  await waitUntil('the partition to have a leader again', async () => (await leaderless()) === 0);
  expect(await run(clusterCommand, 'status')).not.toContain('abandon');
});
