/**
 * Reads from all transaction coordinators, and checks that none is missing. A broker lists the transactions of the
 * partitions of `__transaction_state` that it has loaded, but its response does not say which those are.
 */
import {
  coordinatorPartition,
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
  ErrorCode,
  MetadataRequest,
  MetadataResponse,
} from '../../../protocol';
import { uncoveredPartitions, uncoveredText } from '../../telemetry/hanging-transactions';
import type { Cluster } from '../cluster';
import type { ClientConnection } from '../connection';
import { ResponseError } from '../errors';

const TOPIC = '__transaction_state';
const SUBJECT = 'Some transactions may be missing';
/** Assumed if the user may not describe the topic. This many probes reach all partitions of any smaller count too. */
const ASSUMED_PARTITION_COUNT = 1_000;

export interface CoordinatorResults<T> {
  readonly results: readonly T[];
  /** Why the results may be incomplete. null: they cover every partition of `__transaction_state`. */
  readonly gap: ResponseError | null;
}

/** What one broker says about `__transaction_state`. */
interface Standing {
  /** The leader epoch of each partition, by index. Empty if the topic does not exist. */
  readonly epochs: ReadonlyMap<number, number>;
  /** The partitions that the broker leads and has loaded. */
  readonly loaded: ReadonlySet<number>;
  /** The user may not describe the topic, so the partitions and their epochs are assumed. */
  readonly isAssumed: boolean;
}

/**
 * Makes one attempt to `read` from every broker. A broker covers a partition if it had loaded it both before and after
 * the read, in the latest leader epoch that any broker reports.
 */
export async function readCoordinators<T>(
  cluster: Cluster,
  read: (connection: ClientConnection, nodeId: number) => Promise<readonly T[]>,
): Promise<CoordinatorResults<T>> {
  const results: (readonly T[])[] = [];
  const spans: (readonly [Standing, Standing])[] = [];
  let gap: ResponseError | null = null;
  for (const { id } of (await cluster.describe([])).brokers) {
    const connection = await cluster.broker(id);
    const before: Standing | ResponseError = gap ?? (await standingOf(connection, id));
    results.push(await read(connection, id));
    const after: Standing | ResponseError =
      before instanceof ResponseError ? before : await standingOf(connection, id);
    if (after instanceof ResponseError) gap = after;
    else spans.push([before as Standing, after]);
  }
  return { results: results.flat(), gap: gap ?? gapIn(spans) };
}

function gapIn(spans: readonly (readonly [Standing, Standing])[]): ResponseError | null {
  if (spans.length === 0) return new ResponseError(ErrorCode.COORDINATOR_NOT_AVAILABLE, SUBJECT);
  const latest = new Map<number, number>();
  for (const { epochs } of spans.flat())
    for (const [index, epoch] of epochs) latest.set(index, Math.max(epoch, latest.get(index) ?? epoch));
  const covered = spans.flatMap(([before, after]) =>
    [...before.loaded].filter(
      (index) => after.loaded.has(index) && before.epochs.get(index) === latest.get(index),
    ),
  );
  const uncovered = uncoveredPartitions(latest.size, covered);
  if (uncovered.length === 0) return null;
  // The topic may not even exist yet, so waiting is of no use.
  if (spans.flat().some(({ isAssumed }) => isAssumed))
    return new ResponseError(
      ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      SUBJECT,
      `a coordinator may be missing, and the user may not describe the topic ${TOPIC}`,
    );
  return new ResponseError(ErrorCode.COORDINATOR_NOT_AVAILABLE, SUBJECT, uncoveredText(uncovered));
}

async function standingOf(connection: ClientConnection, nodeId: number): Promise<Standing | ResponseError> {
  const { topics } = await connection.send(
    { request: MetadataRequest, response: MetadataResponse },
    { topics: [{ name: TOPIC }], allowAutoTopicCreation: false },
  );
  const { errorCode, partitions: described } = topics[0]!;
  const isAssumed = errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  if (!isAssumed && errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    return new ResponseError(errorCode, SUBJECT, `cannot describe the topic ${TOPIC}`);
  const assume = (_: unknown, partitionIndex: number) => ({
    partitionIndex,
    leaderEpoch: 0,
    leaderId: nodeId,
  });
  const partitions = isAssumed ? Array.from({ length: ASSUMED_PARTITION_COUNT }, assume) : described;
  const epochs = new Map(partitions.map(({ leaderEpoch, partitionIndex }) => [partitionIndex, leaderEpoch]));
  const led = partitions.filter(({ leaderId }) => leaderId === nodeId).map((one) => one.partitionIndex);
  const loaded = new Set<number>();
  // Only a coordinator that has loaded the partition of an id can tell whether the id exists. A deposed one
  // cannot, because it must first confirm its leadership.
  const ids = probeIds(led, partitions.length);
  // The broker logs each denial, so the first id is sent alone.
  for (const transactionalIds of [ids.slice(0, 1), ids.slice(1)].filter(({ length }) => length > 0)) {
    const { transactionStates } = await connection.send(
      { request: DescribeTransactionsRequest, response: DescribeTransactionsResponse },
      { transactionalIds },
    );
    for (const { errorCode: code, transactionalId } of transactionStates) {
      if (code === ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
        return new ResponseError(code, SUBJECT, 'the user may not describe all transactional ids');
      if (code === ErrorCode.NONE || code === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND)
        loaded.add(coordinatorPartition(transactionalId, partitions.length));
    }
  }
  return { epochs, loaded, isAssumed };
}

/** One transactional id for each of the partitions. */
function probeIds(indexes: readonly number[], partitionCount: number): string[] {
  const wanted = new Set(indexes);
  const ids: string[] = [];
  for (let attempt = 0; wanted.size > 0; attempt++) {
    // Java's hash has the base 31, so these suffixes give consecutive hashes, which reach every partition.
    const digits = Array.from(attempt.toString(31), (digit) => 65 + Number.parseInt(digit, 31));
    const id = `pyralog-probe-${String.fromCharCode(...digits).padStart(4, 'A')}`;
    if (wanted.delete(coordinatorPartition(id, partitionCount))) ids.push(id);
  }
  return ids;
}
