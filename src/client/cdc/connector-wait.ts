/** Waits until a change of a connector has taken effect. Connect responds before it has carried a change out. */
import { partitionKey } from '../admin/offsets';
import type { Cluster } from '../cluster';
import { type Connect, ConnectError, invalid, pause } from './connect-api';
import {
  type ConnectorStatus,
  kindOf,
  LatestValues,
  positionsIn,
  rootCauseOf,
  type Settings,
  statusAfterUpdate,
  statusesIn,
} from './connect-state';
import { findConnectTopics, type KnownRoles, type Role, readRanges } from './connect-topics';
import { statusOf, storedSettingsOf, type TaskStatus } from './connector-control';
import { heartbeatIntervalMsOf } from './connector-flow';
import { withoutNulls } from './connector-settings';
import { maskerOf } from './secrets';
import { retriesSilently } from './source-classes';

const POLL_MS = 250;
const WAIT_MS_MAX = 120_000;
/**
 * A failure counts once it has lasted this long, because a task that was just starting with the old settings may fail
 * before it is replaced. Records count only from then on, because a task may deliver a few before the one that stops it.
 */
const STEADY_MS = 5_000;
/** A task that has failed stays RUNNING for up to 30 s while it stops. */
const REPORTED_MS = 40_000;
/** With rarer heartbeats, the first one may miss the wait. Without exactly-once, Connect saves positions once a minute. */
const HEARTBEAT_MS_MAX = 30_000;
const READ = { fetchBytes: 512 * 1024, sizeBytesMax: 16 * 1024 * 1024 };

/** Resolves with a function that reads what Connect has since committed to its topics of that role. */
async function watchTopics(cluster: Cluster, role: Role) {
  const known: KnownRoles = new Map();
  // A topic is recognized by its records, so one that is empty now is found later.
  const findLogs = async () => {
    const existing = (await cluster.describe(null)).topics.filter(
      (one) => one.errorCode === 0 && !one.isInternal,
    );
    const { topics } = await findConnectTopics(cluster, existing, true, { known });
    return topics.flatMap((topic) => (topic.role === role ? topic.logs : []));
  };
  const starts = new Map((await findLogs()).map((log) => [partitionKey(log), log.endOffset]));
  return {
    isFound: starts.size > 0,
    async read(): Promise<LatestValues> {
      const ranges = (await findLogs()).map((log) => ({
        ...log,
        startOffset: starts.get(partitionKey(log)) ?? log.startOffset,
      }));
      const values = new LatestValues(READ.sizeBytesMax);
      await readRanges(cluster, ranges, READ, (record) => values.add(record));
      return values;
    },
  };
}

/** Resolves with the states that Connect has recorded since the watch began. */
export type NewStates = () => Promise<ConnectorStatus | undefined>;

/** The REST API shows the state from before a restart just like the one after it. Only the status topic tells them apart. */
export async function watchStates(
  cluster: Cluster,
  name: string,
  change: 'update' | 'restart',
): Promise<NewStates> {
  const { isFound, read } = await watchTopics(cluster, 'status');
  if (!isFound) throw invalid("Nothing was changed. Waiting needs to read Connect's status topic.");
  return async () =>
    change === 'update' ? statusAfterUpdate(await read(), name) : statusesIn(await read()).get(name);
}

/** Resolves with whether the source has saved a position since the watch began. */
export type HasSaved = () => Promise<boolean>;

/** Connect saves a position, also an unchanged one, only after the broker has accepted a record or heartbeat of the source. */
export async function watchPositions(cluster: Cluster, name: string): Promise<HasSaved> {
  const { read } = await watchTopics(cluster, 'offsets');
  return async () => positionsIn(await read()).has(name);
}

export interface Goal {
  /** By default RUNNING. */
  readonly state?: string | undefined;
  /** For a change that restarts the connector and its tasks, whose earlier states then do not count. */
  readonly newStates?: NewStates | undefined;
  watchPositions(): Promise<HasSaved>;
}

/** `delivery`: a source has saved a position while it ran. `state`: only what Connect reports was checked. */
export type Evidence = 'delivery' | 'state';

export const evidenceText = (name: string, evidence: Evidence): string =>
  evidence === 'delivery'
    ? `${name} is running, and has delivered records or heartbeats`
    : `Connect has reported ${name} as running for ${REPORTED_MS / 1000} s. Whether it delivers records was not checked`;

/** The connector and its tasks. `state` is null while it is still that from before the change. */
async function partsOf(connect: Connect, name: string, newStates: NewStates | undefined) {
  const recorded = await newStates?.();
  const status = await statusOf(connect, name).catch((error: unknown) => {
    // A new connector has no status until a worker has started it.
    if (error instanceof ConnectError && error.code === 'not-found') return null;
    throw error;
  });
  if (status?.connector === undefined) return [];
  const partOf = (label: string, { state, trace }: Omit<TaskStatus, 'id'>, recordedState?: string) => ({
    label,
    trace,
    hasFailed: state === 'FAILED',
    state: newStates === undefined || recordedState === state ? state : null,
  });
  return [
    partOf(name, status.connector, recorded?.own?.state),
    ...(status.tasks ?? []).map((task) =>
      partOf(`Task ${task.id} of ${name}`, task, recorded?.tasks.get(task.id)?.state),
    ),
  ];
}

function sendsHeartbeats(config: Settings): boolean {
  const intervalMs = heartbeatIntervalMsOf({ config }) ?? 0;
  return retriesSilently(config) && intervalMs > 0 && intervalMs <= HEARTBEAT_MS_MAX;
}

/** @throws ConnectError  with the cause if the connector or a task fails, or if it does not reach the state in time. */
export async function waitForState(connect: Connect, name: string, goal: Goal): Promise<Evidence> {
  const { newStates, state: wanted = 'RUNNING' } = goal;
  const endMs = performance.now() + WAIT_MS_MAX;
  let [result, sinceMs] = ['pending', 0];
  let hasSaved: HasSaved | undefined;
  // A worker may not know a new connector at once.
  let stored: Settings | undefined;
  const settings = async () => (stored ??= withoutNulls(await storedSettingsOf(connect, name)));
  const failureOf = async ({ label, trace }: { label: string; trace?: string | null | undefined }) => {
    const cause = trace ? `: ${rootCauseOf(maskerOf(await settings())(trace))}` : '';
    return new ConnectError('conflict', `${label} has failed${cause}`);
  };
  for (; ; await pause(POLL_MS)) {
    const isDelivering = await hasSaved?.();
    const parts = await partsOf(connect, name, newStates);
    const failed = parts.find(({ state }) => state === 'FAILED');
    const other = parts.find(({ state }) => state !== wanted);
    const isReached = other === undefined && parts.length > (wanted === 'RUNNING' ? 1 : 0);
    if (isReached && wanted !== 'RUNNING') return 'state';
    const current = isReached ? 'running' : failed === undefined ? 'pending' : 'failed';
    const nowMs = performance.now();
    if (current !== result) [result, sinceMs, hasSaved] = [current, nowMs, undefined];
    const isSteady = nowMs - sinceMs >= STEADY_MS;
    if (isReached && isSteady) {
      if (isDelivering) return 'delivery';
      if (nowMs - sinceMs >= REPORTED_MS && !sendsHeartbeats(await settings())) return 'state';
      if (kindOf(await settings()) === 'source') hasSaved ??= await goal.watchPositions();
    }
    if (failed !== undefined && isSteady) throw await failureOf(failed);
    if (nowMs < endMs) continue;
    // Connect restarts no failed task by itself, so a failure that seemed to precede the change is the result.
    const lasting = parts.find(({ hasFailed }) => hasFailed);
    if (lasting !== undefined) throw await failureOf(lasting);
    const what = isReached
      ? `Connect reports ${name} as running, but no record or heartbeat of it was seen`
      : other === undefined
        ? `${name} has no tasks`
        : `${other.label} is ${other.state ?? 'not yet restarted'}`;
    throw new ConnectError(
      'unavailable',
      `${what} after ${WAIT_MS_MAX / 1000} s. Look for the cause in the worker's log.`,
    );
  }
}
