/** The workers, connectors and tasks of Kafka Connect, from its own topics and group. It needs no access to Connect. */
import {
  DescribeGroupsRequest,
  DescribeGroupsResponse,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import { counted } from '../../text/counted';
import { visibleName } from '../../text/printable';
import { listGroups } from '../admin/groups';
import type { Cluster, Topic } from '../cluster';
import { BrokerConnectionError, check, ResponseError } from '../errors';
import { type ConnectorProblem, STATES_WITH_MEMBERS } from './connect-names';
import {
  type Connector,
  type ConnectorStatus,
  configsIn,
  kindOf,
  LatestValues,
  positionsIn,
  type RunState,
  rootCauseOf,
  type Settings,
  statusesIn,
} from './connect-state';
import { type ConnectTopic, findConnectTopics, readRanges, type Search } from './connect-topics';
import { flowWarning, TASK_START_MS_MAX } from './connector-flow';
import { topicResolver } from './connector-topics';
import { type Masker, maskerOf, publicConfig } from './secrets';

export interface Worker {
  /** `host:port`, as in the status of a task. */
  readonly id: string;
  readonly group: string;
  readonly memberId: string;
}

export interface ConnectView {
  readonly workers: readonly Worker[];
  readonly connectors: readonly Connector[];
  /** What could not be read. */
  readonly problems: readonly string[];
}

export interface ConnectOptions extends Search {
  /** Otherwise a worker that is in no visible group may still be running. By default a broker is asked. */
  readonly seesAllGroups?: boolean;
  /** The connector whose source positions are wanted. */
  readonly positionsOf?: string;
  /** By default the time of this machine. */
  readonly nowMs?: number;
  /** With these two, a caller that knows the permissions avoids requests that would be denied. */
  mayRead?(topic: string): boolean;
  seesGroup?(group: string): boolean;
  /** Called before groups or all topics are listed. */
  beforeListing?(): Promise<void>;
}

const READ = { fetchBytes: 512 * 1024, sizeBytesMax: 64 * 1024 * 1024 };
/** For all topics together. */
export const STATE_BYTES = 2 * 1024 * 1024;
/** A source that runs exactly once writes its position with every transaction, so only the end of that topic is read. */
const POSITION_OFFSETS = 2_000;
const POSITIONS_MAX = 100;

/** The members of a group of Connect workers; null for any other group. @throws ResponseError, BrokerConnectionError */
export function describeWorkers(cluster: Cluster, group: string): Promise<Worker[] | null> {
  return cluster.retrying(async () => {
    const { groups } = await (await cluster.coordinator(group)).send(
      { request: DescribeGroupsRequest, response: DescribeGroupsResponse, versionMax: 5 },
      { groups: [group], includeAuthorizedOperations: false },
    );
    const { errorCode, members, protocolType } = groups[0]!;
    check(errorCode, `Group ${group}`);
    if (protocolType !== 'connect') return null;
    return members.map(({ memberId, memberMetadata: metadata }) => {
      // A version, and then the worker's URL. The metadata is empty during a rebalance.
      const url = metadata.length < 4 ? '' : metadata.toString('utf8', 4, 4 + metadata.readUInt16BE(2));
      return { id: url.replace(/^\w+:\/\/|\/$/g, ''), group, memberId };
    });
  });
}

/** null if a broker does not respond, so that the list may be incomplete. */
export async function listWorkers(cluster: Cluster): Promise<Worker[] | null> {
  try {
    const workers: Worker[] = [];
    for (const { group, protocol } of await listGroups(cluster, STATES_WITH_MEMBERS))
      if (protocol === 'connect') workers.push(...((await describeWorkers(cluster, group)) ?? []));
    return workers;
  } catch (error) {
    if (error instanceof BrokerConnectionError || error instanceof ResponseError) return null;
    throw error;
  }
}

/** Kafka reports no operations at all to a client without that permission. */
async function mayDescribeCluster(cluster: Cluster): Promise<boolean> {
  const { clusterAuthorizedOperations } = await (await cluster.any()).send(
    { request: MetadataRequest, response: MetadataResponse, versionMax: 10 },
    { topics: [], allowAutoTopicCreation: false, includeClusterAuthorizedOperations: true },
  );
  return clusterAuthorizedOperations > 0;
}

/** Shows what the client may read. @throws ResponseError, BrokerConnectionError */
export async function readConnect(cluster: Cluster, options: ConnectOptions): Promise<ConnectView> {
  await options.beforeListing?.();
  const workers = await listWorkers(cluster);
  const existing = (await cluster.describe(null)).topics.filter(
    ({ errorCode, isInternal }) => errorCode === 0 && !isInternal,
  );
  const { topics, untriedCount } = await findConnectTopics(
    cluster,
    existing,
    workers !== null && workers.length > 0,
    options,
  );
  const problems =
    workers === null ? ['The workers are unknown, because not all groups could be listed.'] : [];
  if (untriedCount > 0)
    problems.push(`Whether Connect uses them was not checked for ${counted(untriedCount, 'topic')}.`);
  const read = async <T>(role: ConnectTopic['role'], parse: (values: LatestValues) => Map<string, T>) => {
    const all: { name: string; byConnector: Map<string, T>; values: LatestValues }[] = [];
    for (const { isPartial, logs, name } of topics.filter((topic) => topic.role === role)) {
      const values = new LatestValues(STATE_BYTES / topics.length);
      const offsets = role === 'offsets' ? POSITION_OFFSETS : Number.POSITIVE_INFINITY;
      const ranges = logs.map((log) => ({
        ...log,
        startOffset: Math.max(log.startOffset, log.endOffset - offsets),
      }));
      const isWhole = await readRanges(cluster, ranges, READ, (record) => {
        // The settings of tasks repeat those of their connectors.
        if (role !== 'config' || record.key?.toString('latin1', 0, 10) === 'connector-') values.add(record);
      });
      if (role !== 'offsets' && (isPartial || !isWhole || values.isFull))
        problems.push(`${name} could not be read in full, so connectors may be missing or out of date.`);
      all.push({ name, byConnector: parse(values), values });
    }
    return all;
  };
  const [statuses, configs] = [await read('status', statusesIn), await read('config', configsIn)];
  const dueMs = (options.nowMs ?? Date.now()) - TASK_START_MS_MAX;
  const stateless = configs.flatMap(({ byConnector, values }) =>
    [...byConnector.keys()].filter(
      (name) =>
        values.values.get(`connector-${name}`)!.timestamp < dueMs &&
        !statuses.some((topic) => topic.byConnector.get(name)?.own),
    ),
  );
  if (stateless.length > 0)
    problems.push(
      `Connect has the settings of ${counted(stateless.length, 'connector')}, such as ${visibleName(stateless[0]!)}, whose state was not found in its status topic.`,
    );
  const positions = options.positionsOf === undefined ? [] : await read('offsets', positionsIn);
  const knowsWorkers =
    statuses.length > 0 &&
    workers?.every(({ id }) => id !== '') === true &&
    (options.seesAllGroups ?? (await mayDescribeCluster(cluster)));
  // MirrorMaker names its workers by their flows, such as `A->B`, and those names are not in its groups.
  const isGone = (worker: string): boolean =>
    knowsWorkers && /:\d+$/.test(worker) && !workers!.some(({ id }) => id === worker);
  const recorded = statuses.flatMap(({ byConnector, name: statusTopic }) =>
    [...byConnector].flatMap(([name, status]) => {
      if (status.own === null) return [];
      const config = nearest(configs, name, statusTopic) ?? null;
      const own = name === options.positionsOf ? (nearest(positions, name, statusTopic) ?? []) : [];
      const mask = maskerOf(config ?? {});
      const connector = {
        ...connectorOf(name, status, config, mask, isGone),
        statusTopic,
        // Some sources name their partition by its URL, or keep a token in their offset.
        positions: own
          .slice(0, POSITIONS_MAX)
          .map(({ offset, partition }) => ({ partition: mask(partition), offset: mask(offset) })),
      };
      return { connector, mask, changedMs: status.changedMs };
    }),
  );
  const connectors = await withFlow(cluster, existing, recorded, options, problems);
  return {
    workers: workers ?? [],
    connectors: connectors.sort((left, right) => (left.name < right.name ? -1 : 1)),
    problems,
  };
}

/** Adds what Connect does not record: the topics that settings name, and whether data arrives. */
async function withFlow(
  cluster: Cluster,
  existing: readonly Topic[],
  recorded: readonly { connector: Connector; mask: Masker; changedMs: number }[],
  { beforeReading, mayRead = () => true, nowMs = Date.now(), seesGroup = () => true }: ConnectOptions,
  problems: string[],
): Promise<Connector[]> {
  const topics = new Map(existing.map((topic) => [topic.name, topic]));
  const topicsOf = topicResolver([...topics.keys()].sort(), () => beforeReading?.());
  const connectors: Connector[] = [];
  for (const { connector } of recorded) connectors.push({ ...connector, topics: await topicsOf(connector) });
  const context = { cluster, nowMs, topics, connectors, deadLetters: new Map(), mayRead, seesGroup };
  for (const [at, { changedMs, mask }] of recorded.entries()) {
    const connector = connectors[at]!;
    await beforeReading?.();
    try {
      const warning = await flowWarning(context, connector, mask, changedMs);
      if (warning !== null)
        connectors[at] = {
          ...connector,
          warning: warning.message,
          reasons: [...connector.reasons, warning.reason],
        };
    } catch (error) {
      if (!(error instanceof BrokerConnectionError || error instanceof ResponseError)) throw error;
      problems.push(`Not all dead letters and heartbeats could be checked: ${error.message}`);
      // Every further attempt might wait for the same broker.
      break;
    }
  }
  return connectors;
}

/** Clusters may have connectors of the same name. Their topics then usually differ in a prefix or a suffix of their names. */
function nearest<T>(
  topics: readonly { name: string; byConnector: Map<string, T> }[],
  connector: string,
  statusTopic: string,
): T | undefined {
  const words = new Set(statusTopic.split(/[^a-z\d]+/i));
  const likeness = ({ name }: { name: string }): number =>
    name.split(/[^a-z\d]+/i).filter((word) => words.has(word)).length;
  const holders = topics.filter(({ byConnector }) => byConnector.has(connector));
  return holders.sort((left, right) => likeness(right) - likeness(left))[0]?.byConnector.get(connector);
}

function connectorOf(
  name: string,
  status: ConnectorStatus,
  config: Settings | null,
  mask: Masker,
  isGone: (worker: string) => boolean,
): Omit<Connector, 'positions' | 'statusTopic'> {
  // A worker that was killed leaves its tasks in the state RUNNING.
  const shown = ({ state, trace, worker }: RunState): RunState => ({
    state: state === 'RUNNING' && isGone(worker) ? 'LOST' : state,
    worker,
    trace: trace && mask(trace),
  });
  const own = shown(status.own!);
  const tasks = [...status.tasks]
    .sort(([left], [right]) => left - right)
    .map(([id, run]) => ({ id, ...shown(run) }));
  const kind = config && kindOf(config);
  const failure = failureOf(own, tasks);
  return {
    name,
    ...own,
    kind,
    tasks,
    topics: [...status.topics].sort(),
    config: config && publicConfig(config),
    group: kind === 'sink' ? config!['consumer.override.group.id'] || `connect-${name}` : null,
    failure: failure?.message ?? null,
    warning: null,
    reasons: failure === null ? [] : [failure.reason],
  };
}

function failureOf(own: RunState, tasks: Connector['tasks']): ConnectorProblem | null {
  const causeOf = ({ trace }: RunState): string => (trace === null ? '' : `: ${rootCauseOf(trace)}`);
  if (own.state === 'FAILED') return { reason: 'failed', message: `it has failed${causeOf(own)}` };
  const failed = tasks.filter(({ state }) => state === 'FAILED');
  if (failed.length > 0)
    return {
      reason: 'failed',
      message: `${failed.length === 1 ? `task ${failed[0]!.id} has` : `${counted(failed.length, 'task')} have`} failed${causeOf(failed[0]!)}`,
    };
  const lost = [own, ...tasks].find(({ state }) => state === 'LOST');
  if (lost !== undefined)
    return { reason: 'worker-lost', message: `its worker ${lost.worker} has left its group` };
  return own.state === 'UNASSIGNED' && isEvery(tasks, 'UNASSIGNED')
    ? { reason: 'unassigned', message: 'no worker runs it' }
    : null;
}

const isEvery = (tasks: Connector['tasks'], state: string): boolean =>
  tasks.every((task) => task.state === state);
