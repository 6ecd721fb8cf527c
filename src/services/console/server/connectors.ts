/** The connectors of Kafka Connect, and their controls. */
import { READ_MEMORY_BYTES } from '../../../client/cdc/connect-topics';
import { type ConnectOptions, readConnect, STATE_BYTES } from '../../../client/cdc/connectors';
import { Operation } from '../../../security/authorizer/actions';
import { shellWords } from '../../../text/command-line';
import type { Calls, Problem } from './api';
import type { ConnectorDetail, ConnectorSummary } from './cdc-api';
import type { Change } from './common-api';
import { type Context, demandOnCluster, seesCluster, seesTopic } from './context';
import { clusterDenial } from './denials';
import { ConsoleError, unlessExpected } from './errors';
import type { Input } from './input';
import { measureTables } from './tables';

const URL_KEY = 'console.connect.url';
const NO_URL = `Set ${URL_KEY} on the broker to control connectors`;
const TIMEOUT_MS = 10_000;
const RESPONSE_SIZE_BYTES_MAX = 1024 * 1024;
const ACTIONS = {
  pause: ['PUT', 'pause'],
  resume: ['PUT', 'resume'],
  restart: ['POST', 'restart?includeTasks=true'],
} as const;

/** Connect refuses topics that are not compacted. */
export function connectOptionsOf(context: Context): ConnectOptions {
  const { config, metadata } = context.broker.services;
  return {
    known: context.samples.connectRoles,
    seesAllGroups: seesCluster(context),
    mayBelong: (topic) =>
      (
        metadata.image.topicsByName.get(topic)?.configs.get('cleanup.policy') ??
        config.value('log.cleanup.policy')
      )?.includes('compact') === true && seesTopic(context, topic, Operation.read),
    beforeListing: () => context.memory.reserveListing('groups', 'topics'),
    beforeReading: async () => {
      await context.memory.reserve('batch', READ_MEMORY_BYTES + STATE_BYTES);
      if (context.isSliceOver()) await context.pause();
    },
  };
}

const urlOf = ({ broker }: Context): string | null => broker.services.config.value(URL_KEY)?.trim() || null;

export async function listConnectors(
  _input: Input,
  context: Context,
): Promise<Calls['connectors']['response']> {
  const { connectors, problems, workers } = await readConnect(context.cluster, connectOptionsOf(context));
  return {
    workers: workers.map(({ group, id }) => ({ id, group })),
    connectors: connectors.map(
      ({ failure, kind, name, state, statusTopic, tasks, topics, config }): ConnectorSummary => ({
        name,
        statusTopic,
        kind,
        className: config?.['connector.class'] ?? null,
        state,
        failure,
        tasks: tasks.length,
        runningTasks: tasks.filter((task) => task.state === 'RUNNING').length,
        topics: topics.length,
      }),
    ),
    problems: [...problems],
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
  const { omitted, tables } = await measureTables(found.topics, context);
  return {
    ...found,
    tables,
    problems: [
      ...problems,
      ...(omitted > 0
        ? [
            `${omitted} of its topics ${omitted === 1 ? 'is' : 'are'} not shown: deleted, hidden from you, or beyond the limit.`,
          ]
        : []),
    ],
    denial: clusterDenial(context, 'Alter') ?? (urlOf(context) === null ? NO_URL : null),
  };
}

export async function connectorProblems(context: Context): Promise<Problem[]> {
  const options = connectOptionsOf(context);
  const { topicsByName } = context.broker.services.metadata.image;
  if (
    ![...topicsByName.values()].some(
      ({ id, isInternal, name }) => !isInternal && options.known.get(id) !== null && options.mayBelong!(name),
    )
  )
    return [];
  const view = await readConnect(context.cluster, options).catch(unlessExpected);
  context.memory.release('batch');
  const stopped = (view?.connectors ?? []).flatMap(({ failure, name }): Problem[] =>
    failure === null
      ? []
      : [{ level: 'error', message: `Connector ${name} has stopped: ${failure}`, connector: name }],
  );
  // Without any of Connect's topics, what could not be read is no problem of Connect.
  const gaps = [...options.known.values()].some(Boolean)
    ? (view?.problems ?? ["Connect's topics cannot be read."])
    : [];
  return [...stopped, ...gaps.map((message): Problem => ({ level: 'warn', message }))];
}

export async function controlConnector(input: Input, context: Context): Promise<Change> {
  demandOnCluster(context, 'Alter');
  const [name, worker] = [input.name('connector'), input.name('worker')];
  const action = input.choice('action', Object.keys(ACTIONS) as (keyof typeof ACTIONS)[]);
  if (/^\.{0,2}$/.test(name)) throw new ConsoleError('not-found', `There is no connector ${name}`);
  if (urlOf(context) === null) throw new ConsoleError('conflict', NO_URL);
  const base = new URL(urlOf(context)!);
  const credentials = `${decodeURIComponent(base.username)}:${decodeURIComponent(base.password)}`;
  const headers =
    credentials === ':' ? {} : { authorization: `Basic ${Buffer.from(credentials).toString('base64')}` };
  const url = `${base.origin}${base.pathname.replace(/\/$/, '')}/connectors/${encodeURIComponent(name)}`;
  // Another Connect cluster may have a connector of the same name.
  const status = (await callConnect('GET', `${url}/status`, headers)) as {
    connector?: { worker_id?: unknown };
  } | null;
  if (status?.connector?.worker_id !== worker)
    throw new ConsoleError(
      'conflict',
      `${URL_KEY} names another Connect cluster, or ${name} has just moved to another worker`,
    );
  const [method, path] = ACTIONS[action];
  await callConnect(method, `${url}/${path}`, headers);
  context.changed(`${action} connector ${name}`);
  return { command: shellWords('curl', '-X', method, `${url}/${path}`) };
}

/** Returns the JSON of the response, or null. */
async function callConnect(
  method: string,
  url: string,
  headers: Record<string, string | undefined>,
): Promise<unknown> {
  const chunks: Uint8Array[] = [];
  let [status, sizeBytes] = [0, 0];
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await fetch(url, {
      method,
      headers: headers as Record<string, string>,
      redirect: 'error',
      signal,
    });
    status = response.status;
    for await (const chunk of response.body ?? []) {
      sizeBytes += chunk.length;
      if (sizeBytes > RESPONSE_SIZE_BYTES_MAX)
        throw new Error(`its response exceeds ${RESPONSE_SIZE_BYTES_MAX} bytes`);
      chunks.push(chunk);
    }
  } catch (error) {
    const { cause, message } = error as Error;
    throw new ConsoleError(
      'unavailable',
      `Cannot reach Connect at ${new URL(url).origin}: ${(cause as Error | undefined)?.message || message}`,
    );
  }
  const json = parsed(Buffer.concat(chunks).toString());
  if (status < 300) return json;
  const message = String((json as { message?: unknown } | null)?.message ?? '').slice(0, 300);
  throw new ConsoleError(
    status === 404 ? 'not-found' : 'conflict',
    `Connect responded with status ${status}. ${message || (status === 400 ? 'Its REST API rejects some characters in the name of a connector, such as / and %.' : '')}`.trim(),
  );
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
