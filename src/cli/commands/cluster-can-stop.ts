/** `pyralog cluster can-stop`: whether every partition stays writable when a node stops. */

import { describeConfigs, ResourceType } from '../../client/admin/configs';
import { describeFeatures } from '../../client/admin/features';
import { describeLayout } from '../../client/admin/membership';
import { comparePartitions } from '../../client/admin/offsets';
import { requestReport } from '../../client/admin/reports';
import { requestStopCheck, type StopReport } from '../../client/admin/stop-check';
import { type Cluster, pause } from '../../client/cluster';
import { servesMoves } from '../../metadata/features';
import { alwaysNeeds, obstacleOf } from '../../metadata/stop-obstacles';
import { METADATA_TOPIC_NAME } from '../../metadata/topic-names';
import { counted } from '../../text/counted';
import { ArgumentError, tell } from './output';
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

type Report = StopReport & { readonly isEstimate?: true };

/** @throws ArgumentError */
export async function canStop(
  session: Session,
  { ignoreUnavoidable, node, wait }: CanStopArguments,
): Promise<void> {
  const { cluster, isJson, line } = session;
  let printed = '';
  for (;;) {
    const { isEstimate, nodeIds, obstacles } = await cluster.retrying(() => reportOf(cluster, node));
    if (!nodeIds.includes(node))
      throw new ArgumentError(`There is no node ${node}, only ${nodeIds.join(', ')}`);
    const blocking = obstacles
      .sort(comparePartitions)
      .filter(({ isUnavoidable }) => !(isUnavoidable && ignoreUnavoidable));
    const [first] = blocking;
    if (!wait || first === undefined || blocking.some(({ isUnavoidable }) => isUnavoidable)) {
      if (first !== undefined) process.exitCode = 1;
      if (isEstimate)
        tell(
          'pyralog: No broker runs Pyralog 0.4.0 or later, so recent lag, broken links and topics that you may not describe were not checked\n',
        );
      await session.show({ node, canStop: first === undefined, isEstimate, obstacles }, () =>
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
  obstacles: Report['obstacles'],
  blocking: Report['obstacles'],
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

async function reportOf(cluster: Cluster, nodeId: number): Promise<Report> {
  const report = await requestStopCheck(cluster, nodeId);
  if (report === null) throw new ArgumentError('This check needs Describe on the cluster');
  return report ?? estimate(cluster, nodeId);
}

/** For the first stop of an upgrade, when no broker has the check yet: applies its rule to the in-sync replicas. */
export async function estimate(cluster: Cluster, nodeId: number): Promise<Report> {
  const { controllerId, nodes, partitions, view } = await describeLayout(cluster);
  const unfit = (await requestReport(cluster, null, 'unfit', {})) ?? [];
  const configs = await describeConfigs(
    cluster,
    view.topics.map(({ name }) => ({ type: ResourceType.topic, name })),
  );
  const minInSync = new Map(
    view.topics.map(({ name }, at) => [
      name,
      configs[at]!.find((one) => one.name === 'min.insync.replicas')?.value,
    ]),
  );
  const faultOf = (id: number): string | null => {
    if (unfit.some((one) => one.id === id)) return 'is unfit';
    return nodes.some((one) => one.id === id && one.isAlive) ? null : 'is down';
  };
  const voterIds = nodes.filter(({ isVoter }) => isVoter).map(({ id }) => id);
  const quorum = {
    name: METADATA_TOPIC_NAME,
    index: 0,
    leaderId: controllerId,
    replicas: voterIds,
    inSyncReplicas: voterIds,
  };
  const { features } = await describeFeatures(await cluster.any());
  const levels = new Map(features.map(({ level, name }) => [name, level]));
  const hasPermits = servesMoves(levels) && !alwaysNeeds(nodeId, voterIds, 1, false);
  const obstacles = [quorum, ...partitions].flatMap(({ index, inSyncReplicas, leaderId, name, replicas }) => {
    const copiesMin = Math.min(Number(minInSync.get(name) ?? 1), replicas.length);
    const mayContinueAlone = () => hasPermits && name !== METADATA_TOPIC_NAME;
    const group = {
      leaderId,
      voterSets: [replicas],
      caughtUp: inSyncReplicas,
      copiesMin,
      mayContinueAlone,
      faultOf,
    };
    const message =
      leaderId < 0 ? 'no leader' : obstacleOf(group, { nodeId, controllerIds: [], reaches: () => true });
    const isUnavoidable = alwaysNeeds(nodeId, replicas, copiesMin, hasPermits);
    return message === null ? [] : { topic: name, partition: index, message, isUnavoidable };
  });
  return { nodeIds: nodes.map(({ id }) => id), obstacles, isEstimate: true };
}
