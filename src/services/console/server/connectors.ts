/** Shows the connectors of Kafka Connect. */
import type { Connector } from '../../../client/cdc/connect-state';
import { deadLetterTopicOf, sinksOf } from '../../../client/cdc/connector-topics';
import { readConnect } from '../../../client/cdc/connectors';
import type { Calls } from './api';
import type { ConnectorDetail, ConnectorHealth, ConnectorSummary } from './cdc-api';
import { connectOptionsOf, controlDenial, editDenial } from './connect-access';
import type { Context } from './context';
import { ConsoleError } from './errors';
import type { Input } from './input';
import { measureTables } from './tables';

const healthOf = ({ failure, name, state, statusTopic, warning }: Connector): ConnectorHealth => ({
  name,
  statusTopic,
  state,
  failure,
  warning,
});

export async function listConnectors(
  _input: Input,
  context: Context,
): Promise<Calls['connectors']['response']> {
  const { connectors, problems, workers } = await readConnect(context.cluster, connectOptionsOf(context));
  return {
    workers: workers.map(({ group, id }) => ({ id, group })),
    connectors: connectors.map(
      ({ failure, kind, name, state, statusTopic, tasks, topics, config, warning }): ConnectorSummary => ({
        name,
        statusTopic,
        kind,
        className: config?.['connector.class'] ?? null,
        state,
        failure,
        warning,
        tasks: tasks.length,
        runningTasks: tasks.filter((task) => task.state === 'RUNNING').length,
        topics: topics.length,
      }),
    ),
    problems: [...problems],
    creationDenial: editDenial(context),
  };
}

export async function describeConnector(input: Input, context: Context): Promise<ConnectorDetail> {
  const name = input.name('connector');
  const { connectors, problems } = await readConnect(context.cluster, {
    ...connectOptionsOf(context),
    positionsOf: name,
  });
  const found = connectors.find(
    (one) =>
      one.name === name && (!input.has('statusTopic') || one.statusTopic === input.name('statusTopic')),
  );
  if (found === undefined)
    throw new ConsoleError('not-found', [`There is no connector ${name}.`, ...problems].join(' '));
  context.memory.release('batch');
  const sinks = sinksOf(connectors, found.topics);
  const { omitted, tables } = await measureTables(found.topics, sinks, context);
  const { reasons: _, ...shown } = found;
  return {
    ...shown,
    tables,
    sinks: sinks.map(healthOf),
    deadLetterTopic: deadLetterTopicOf(found),
    problems: [
      ...problems,
      ...(omitted > 0
        ? [
            `${omitted} of its topics ${omitted === 1 ? 'is' : 'are'} not shown: missing, hidden from you, or beyond the limit.`,
          ]
        : []),
    ],
    denial: controlDenial(context),
    editDenial:
      editDenial(context) ??
      (found.config === null ? "Its settings cannot be read from Connect's config topic" : null),
  };
}
