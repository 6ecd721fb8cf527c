/** Explains why a pipeline of Kafka Connect has stopped. */
import { counted } from '../../text/counted';
import { gatherEvents, gatherReports, joined } from '../admin/reports';
import type { Connector } from '../cdc/connect-state';
import { sinksOf, usesTopic } from '../cdc/connector-topics';
import { type ConnectOptions, describeWorkers, readConnect } from '../cdc/connectors';
import type { Cluster } from '../cluster';

const REJECTIONS_SHOWN = 5;

function summaryOf({ failure, name, state, tasks, warning }: Connector): string {
  const summary = `connector ${name}: ${failure ?? `${state}, ${counted(tasks.length, 'task')}`}`;
  return warning === null ? summary : `${summary}; ${warning}`;
}

const isUnhealthy = ({ failure, state, warning }: Connector): boolean =>
  failure !== null || warning !== null || state !== 'RUNNING';

/** What each worker runs; null for any other group. */
export async function workerLines(
  cluster: Cluster,
  group: string,
  options: ConnectOptions,
): Promise<string[] | null> {
  const workers = await describeWorkers(cluster, group);
  if (workers === null) return null;
  const { connectors, problems } = await readConnect(cluster, options);
  const isOwn = ({ worker }: { worker: string }): boolean => workers.some(({ id }) => id === worker);
  const lines = workers.map(({ id, memberId }) => {
    const work = connectors.flatMap(({ name, tasks, worker }) => [
      ...(worker === id ? [`connector ${name}`] : []),
      ...tasks.filter((task) => task.worker === id).map((task) => `task ${task.id} of ${name}`),
    ]);
    return `Connect worker ${id || memberId} runs ${work.join(', ') || 'nothing that this client may see'}`;
  });
  const own = connectors.filter((connector) => isOwn(connector) || connector.tasks.some(isOwn));
  return [...lines, ...own.map(summaryOf), ...problems];
}

/** The connectors that write or read the topic, or that own the group, and have stopped or have a warning. */
export async function unhealthyConnectorLines(
  cluster: Cluster,
  subject: { readonly topic: string } | { readonly group: string },
  options: ConnectOptions,
): Promise<string[]> {
  const { connectors } = await readConnect(cluster, options);
  return connectors
    .filter((one) => ('topic' in subject ? usesTopic(one, subject.topic) : one.group === subject.group))
    .filter(isUnhealthy)
    .map(summaryOf);
}

/** @param explainGroup  For the consumer group of a sink. */
export async function connectorLines(
  cluster: Cluster,
  name: string,
  options: ConnectOptions,
  explainGroup: (group: string) => Promise<string[]>,
): Promise<string[]> {
  const { connectors, problems } = await readConnect(cluster, { ...options, positionsOf: name });
  const named = connectors.filter((connector) => connector.name === name);
  if (named.length === 0)
    return [`there is no connector ${name} in the topics that this client may read`, ...problems];
  const { events } = await gatherEvents(cluster, {
    kinds: ['schema-rejected', 'records-rejected'],
    limit: 1_000,
  });
  const partitions = joined(await gatherReports(cluster, 'partitions', {}));
  const lines: string[] = [];
  for (const connector of named) {
    const { group, positions, tasks, topics } = connector;
    lines.push(
      summaryOf(connector),
      ...tasks.map(({ id, state, worker }) => `task ${id}: ${state} on ${worker}`),
    );
    lines.push(...positions.map(({ offset, partition }) => `source position of ${partition}: ${offset}`));
    for (const [topic, partition, , highWatermark, lastStableOffset] of partitions)
      if (lastStableOffset < highWatermark && topics.includes(topic))
        lines.push(
          `${topic}-${partition}: an open transaction holds read_committed consumers at offset ${lastStableOffset} of ${highWatermark}; see pyralog explain --topic ${topic}`,
        );
    const rejections = events.filter(
      ({ clientId, topic = '' }) =>
        clientId?.startsWith(`connector-producer-${name}-`) ||
        (group === null && usesTopic(connector, topic)),
    );
    for (const { atMs, message } of rejections.slice(0, REJECTIONS_SHOWN).reverse())
      lines.push(`${new Date(atMs).toISOString()} ${message}`);
    if (group !== null) lines.push(...(await explainGroup(group)));
    else
      lines.push(
        ...sinksOf(connectors, topics)
          .filter(isUnhealthy)
          .map((sink) => `sink ${summaryOf(sink)}`),
      );
  }
  return [...lines, ...problems];
}
