/** Reports the brokers and partitions of the cluster that do not work, as this broker sees them. */
import { usersTopicsFirst } from '../../metadata/availability';
import { CLUSTER_NAME, Operation, Resource } from '../../security/authorizer/actions';
import type { OutagesReport } from '../../telemetry/reports';
import { unfitMessage } from '../../telemetry/unfit-reasons';
import { delayed } from '../common/delayed';
import type { RequestContext } from '../common/handler';
import { allTopics } from '../common/topics';

const ROWS_MAX = 500;
const PARTITIONS_PER_TURN = 2_000;

export async function reportOutages(context: RequestContext): Promise<OutagesReport> {
  const { broker, permissions } = context;
  const { availability, fitness, host, metadata, nodeId, problems } = broker;
  const seesCluster = permissions.sees(Operation.describe, Resource.cluster, CLUSTER_NAME);
  if (seesCluster) await delayed<null>((respond) => availability.refresh(respond(() => null)));
  const rows = new Map<string, OutagesReport['partitions'][number]>();
  let visitedCount = 0;
  for (const problem of availability.problems()) {
    if (++visitedCount % PARTITIONS_PER_TURN === 0)
      await delayed<null>((respond) =>
        host.monotonic.after(
          0,
          respond(() => null),
        ),
      );
    // One replica is a choice, not a fault.
    if (problem === null || problem.reason === 'one-replica') continue;
    const { effect, reason, topic } = problem;
    if (!seesCluster && reason !== 'no-leader') continue;
    if (!permissions.sees(Operation.describe, Resource.topic, topic)) continue;
    const message = seesCluster ? problem.message : 'no leader';
    const key = `${topic} ${message}`;
    rows.set(key, {
      topic,
      message,
      takesWrites: effect !== 'no-writes',
      count: (rows.get(key)?.count ?? 0) + 1,
    });
  }
  const brokers = [...metadata.image.brokers.values()].flatMap(({ id, isFenced }) => {
    const reason = seesCluster ? fitness.reasonOf(id) : null;
    const isUp = id === nodeId || (!isFenced && (fitness.reaches(nodeId, id) || fitness.isReachedByPeer(id)));
    return isUp && reason === null ? [] : { id, unfitMessage: reason && unfitMessage(id, reason) };
  });
  const unreadable = allTopics(context).flatMap(({ isInternal, name }) =>
    isInternal || permissions.sees(Operation.read, Resource.topic, name) ? [] : name,
  );
  return {
    brokers: brokers.sort((left, right) => left.id - right.id),
    partitions: [...rows.values()]
      .sort(
        (left, right) =>
          Number(left.takesWrites) - Number(right.takesWrites) || usersTopicsFirst(left, right),
      )
      .slice(0, ROWS_MAX),
    isRestricted: !seesCluster || unreadable.length > 0,
    unreadableTopics: unreadable.filter((name) => permissions.sees(Operation.describe, Resource.topic, name)),
    silencedCodes: problems.silenced(),
    addresses: [...(seesCluster ? metadata.image.brokers.values() : [])].flatMap(({ endpoints }) =>
      endpoints.map(({ host, port }) => ({ host, port })),
    ),
  };
}
