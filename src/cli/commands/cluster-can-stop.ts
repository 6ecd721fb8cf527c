/** `pyralog cluster can-stop`: whether every partition stays writable when a node stops. */

import { comparePartitions } from '../../client/admin/offsets';
import { requestStopCheck, type StopReport } from '../../client/admin/stop-check';
import { pause } from '../../client/cluster';
import { counted } from '../../text/counted';
import { ArgumentError } from './output';
import { problemRows } from './partition-problems';
import type { Session } from './session';

const RETRY_MS = 500;

export const canStopOptions = {
  wait: { type: 'boolean', default: false, describe: 'Repeat the check until it passes, or cannot pass' },
  'ignore-unavoidable': {
    type: 'boolean',
    default: false,
    describe: 'Ignore partitions that always need this node, such as those with one replica',
  },
} as const;

interface CanStopArguments {
  readonly node: number;
  readonly wait: boolean;
  readonly ignoreUnavoidable: boolean;
}

/** @throws ArgumentError */
export async function canStop(
  session: Session,
  { ignoreUnavoidable, node, wait }: CanStopArguments,
): Promise<void> {
  const { cluster, isJson, line } = session;
  let printed = '';
  for (;;) {
    const report = await cluster.retrying(() => requestStopCheck(cluster, node));
    if (report === null) throw new ArgumentError('This check needs Describe on the cluster');
    if (report === undefined) throw new ArgumentError('This check needs brokers of Pyralog');
    const { nodeIds, obstacles } = report;
    if (!nodeIds.includes(node))
      throw new ArgumentError(`There is no node ${node}, only ${nodeIds.join(', ')}`);
    const blocking = obstacles
      .sort(comparePartitions)
      .filter(({ isUnavoidable }) => !(isUnavoidable && ignoreUnavoidable));
    const [first] = blocking;
    if (!wait || first === undefined || blocking.some(({ isUnavoidable }) => isUnavoidable)) {
      if (first !== undefined) process.exitCode = 1;
      await session.show({ node, canStop: first === undefined, obstacles }, () =>
        obstacles.length === 0
          ? line(`Node ${node} can stop: every partition stays writable`)
          : showObstacles(session, node, obstacles, blocking),
      );
      return;
    }
    const progress = `Waiting for ${first.isLinkFault ? 'a link' : first.topic}: ${first.message}`;
    if (!isJson && progress !== printed) await line(progress);
    printed = progress;
    await pause(RETRY_MS);
  }
}

async function showObstacles(
  { line, table }: Session,
  nodeId: number,
  obstacles: StopReport['obstacles'],
  blocking: StopReport['obstacles'],
): Promise<void> {
  for (const { isLinkFault, message } of obstacles) if (isLinkFault) await line(message);
  const all = obstacles.filter(({ isLinkFault }) => !isLinkFault);
  if (all.length === 0)
    return void (await line(`Node ${nodeId} cannot stop: the links between the nodes must work first`));
  const result = blocking.length === 0 ? 'can stop, but' : 'cannot stop:';
  await line(`Node ${nodeId} ${result} ${counted(all.length, 'partition')} would take no writes`);
  const rows = problemRows(all.map((one) => ({ ...one, effect: 'no-writes' })));
  await table(
    ['TOPIC', 'PARTITIONS', 'REASON'],
    rows.map(([topic, partitions, , reason]) => [topic, partitions, reason]),
  );
  if (blocking.some(({ isUnavoidable }) => isUnavoidable))
    await line(
      'Waiting does not help. Add replicas or voters, or accept the outage with --ignore-unavoidable',
    );
}
