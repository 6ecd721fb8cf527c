/** The connectors of Kafka Connect. The series exist while one of Connect's topics does. */
import { PROBLEM_REASONS } from '../../../client/cdc/connect-names';
import type { ConnectHealth, WatchedConnector } from './connect-watch';
import { type Family, single } from './exposition';

const labelsOf = ({ name, statusTopic }: WatchedConnector) => ({
  connector: name,
  status_topic: statusTopic,
});

export function* connectFamilies(health: ConnectHealth | null): Generator<Family> {
  if (health === null) return;
  const { connectors, isComplete, workerCount } = health;
  yield single(
    'pyralog_connect_check_complete',
    'gauge',
    "1 if Connect's state was read in full; with 0, the other metrics of Connect may be missing or old",
    Number(isComplete),
  );
  yield single(
    'pyralog_connect_workers',
    'gauge',
    'Workers in the groups of all Connect clusters',
    workerCount,
  );
  yield {
    name: 'pyralog_connector_problem',
    help: `1 while the connector is stopped or degraded for the reason in the label: ${PROBLEM_REASONS.join(', ')}`,
    type: 'gauge',
    samples: problemSamples(connectors),
  };
  for (const [name, field, help] of [
    ['paused', 'isPaused', '1 if a user has paused or stopped the connector'],
    ['tasks', 'taskCount', 'Tasks of the connector'],
    ['running_tasks', 'runningTaskCount', 'Tasks that are running on a live worker'],
  ] as const) {
    const samples = connectors.map((one) => ({ labels: labelsOf(one), value: Number(one[field]) }));
    yield { name: `pyralog_connector_${name}`, help, type: 'gauge', samples };
  }
}

function* problemSamples(connectors: readonly WatchedConnector[]): Family['samples'] {
  for (const connector of connectors)
    for (const reason of PROBLEM_REASONS)
      yield { labels: { ...labelsOf(connector), reason }, value: Number(connector.reasons.includes(reason)) };
}
