/** `kafka-reassign-partitions`: proposes, starts, verifies, lists and cancels partition reassignments. */
import { ErrorCode } from '../../../../protocol';
import { byTopic, partitionName } from '../../../client/admin/offsets';
import {
  type Assignment,
  alterReassignments,
  listReassignments,
  type PartitionResult,
} from '../../../client/admin/replicas';
import type { Cluster } from '../../../client/cluster';
import { check } from '../../../client/errors';
import { randomOctets } from '../../../client/random';
import { placeReplicas } from '../../../metadata/controller/placement';
import { JavaError, sentenceOf, TerseError, traceText } from '../java/errors';
import { parseInteger } from '../java/numbers';
import { exitCodeOf, serverOrControllerOptions, withAdmin } from '../shell/admin';
import { adminOperationError, commandFailure, duplicatesOf } from '../shell/input-files';
import { flag, type ParsedOptions, require, text, UsageError, whole } from '../shell/options';
import type { Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { checkTargets, readTargets, readTopics, reassignmentJson } from './reassignment-files';
import { locateReplicas, logDirMoveStatus, logDirMovesOf, startLogDirMoves } from './reassignment-log-dirs';
import { clearThrottles, throttleLogDirs, throttleReplication } from './reassignment-throttles';

const options = {
  ...serverOrControllerOptions,
  generate: flag('Propose a reassignment without starting it'),
  execute: flag('Start the reassignment in the file'),
  verify: flag('Check the reassignment in the file, and clear the throttles once all are complete'),
  cancel: flag('Cancel the reassignment in the file'),
  list: flag('List the reassignments in progress'),
  'reassignment-json-file': text(
    'file',
    '{"version": 1, "partitions": [{"topic": "foo", "partition": 1, "replicas": [1, 2, 3]}]}',
  ),
  'topics-to-move-json-file': text('file', '{"version": 1, "topics": [{"topic": "foo"}]}'),
  'broker-list': text('id,...', 'The brokers that --generate may use'),
  'disable-rack-aware': flag('Ignore racks in --generate'),
  throttle: whole('bytes/s', 'Limit the replication between brokers'),
  'replica-alter-log-dirs-throttle': whole('bytes/s', 'Limit moves between the log directories of a broker'),
  timeout: whole('ms', 'How long to wait for log directory moves to start; default: 10000'),
  additional: flag('Execute although other reassignments are in progress'),
  'preserve-throttles': flag('Do not clear the throttles'),
  'disallow-replication-factor-change': flag('Reject targets with another number of replicas'),
} as const;

type Name = keyof typeof options;
type ReassignArgs = ParsedOptions<Name>;

interface Action {
  readonly required: readonly Name[];
  readonly optional: readonly Name[];
  readonly run: (cluster: Cluster, given: ReassignArgs, terminal: Terminal) => Promise<unknown>;
}

const FILE = 'reassignment-json-file';

const actions: Readonly<Record<'generate' | 'execute' | 'verify' | 'cancel' | 'list', Action>> = {
  generate: {
    required: ['topics-to-move-json-file', 'broker-list'],
    optional: ['disable-rack-aware'],
    run: generate,
  },
  execute: {
    required: [FILE],
    optional: [
      'additional',
      'throttle',
      'replica-alter-log-dirs-throttle',
      'timeout',
      'disallow-replication-factor-change',
    ],
    run: execute,
  },
  verify: { required: [FILE], optional: ['preserve-throttles'], run: verify },
  cancel: {
    required: [FILE],
    optional: ['bootstrap-controller', 'preserve-throttles', 'timeout'],
    run: cancel,
  },
  list: { required: [], optional: ['bootstrap-controller'], run: list },
};

export const reassignPartitionsTool: Tool = {
  about: 'This tool helps to move topic partitions between replicas.',
  options,
  run: (options: ReassignArgs, terminal) => {
    const { run } = actionOf(options);
    return exitCodeOf(
      terminal,
      () =>
        withAdmin(options, terminal, 'listPartitionReassignments', (cluster) =>
          run(cluster, options, terminal),
        ),
      (error) =>
        terminal.print(
          error instanceof TerseError
            ? `${error.message}\n`
            : `Error: ${sentenceOf(error)}\n${traceText(error)}\n`,
        ),
    );
  },
};

function actionOf(parsed: ReassignArgs): Action {
  const names = Object.keys(actions) as (keyof typeof actions)[];
  const [name, second] = names.filter((one) => parsed.has(one));
  if (name === undefined || second !== undefined)
    throw new UsageError(`Command must include exactly one action: --${names.join(', --')}`);
  if (parsed.has('bootstrap-server') === parsed.has('bootstrap-controller'))
    throw new UsageError(
      parsed.has('bootstrap-server')
        ? "Please don't specify both --bootstrap-server and --bootstrap-controller"
        : 'Please specify either --bootstrap-server or --bootstrap-controller',
    );
  const { optional, required } = actions[name];
  require(parsed, ...required);
  const permitted: readonly Name[] = [name, 'bootstrap-server', 'command-config', ...required, ...optional];
  const other = (Object.keys(options) as Name[]).find((one) => parsed.has(one) && !permitted.includes(one));
  if (other !== undefined) throw new UsageError(`Option "[${other}]" can't be used with action "[${name}]"`);
  return actions[name];
}

const plural = ({ length }: readonly unknown[]): string => (length === 1 ? '' : 's');

/** @param isOptional  Topics that do not exist are omitted. */
async function assignmentsOf(
  cluster: Cluster,
  names: readonly string[],
  isOptional = false,
): Promise<readonly Assignment[]> {
  const { topics } = await cluster.describe(names);
  return topics.flatMap(({ errorCode, name: topic, partitions }) => {
    const isUnknown = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (!(isUnknown && isOptional))
      check(errorCode, `Topic ${topic}`, isUnknown ? `Topic ${topic} not found.` : null);
    return partitions.map(({ index: partition, replicas }) => ({ topic, partition, replicas }));
  });
}

async function currentJson(cluster: Cluster, current: readonly Assignment[]): Promise<string> {
  const locations = await locateReplicas(
    cluster,
    current.flatMap(({ replicas }) => replicas),
  );
  return reassignmentJson(current, locations.current);
}

async function generate(cluster: Cluster, options: ReassignArgs, terminal: Terminal): Promise<void> {
  const ids = options.text('broker-list')!.split(',').map(parseInteger);
  if (duplicatesOf(ids).length > 0)
    throw commandFailure(`Broker list contains duplicate entries: [${duplicatesOf(ids).join(', ')}]`);
  const current = await assignmentsOf(cluster, await readTopics(options.text('topics-to-move-json-file')!));
  const brokers = (await checkedBrokers(cluster, ids)).map(({ id, rack }) => ({
    id,
    rack: options.has('disable-rack-aware') ? null : rack,
  }));
  if (new Set(brokers.map(({ rack }) => rack === null)).size > 1)
    throw adminOperationError(
      'Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment without rack information.',
    );
  const proposed = [...byTopic(current)].flatMap(([topic, own]) => {
    const factor = own[0]!.replicas.length;
    if (factor > brokers.length)
      throw new JavaError(
        'org.apache.kafka.common.errors.InvalidReplicationFactorException',
        `The target replication factor of ${factor} cannot be reached because only ${brokers.length} broker(s) are registered` +
          ' or some brokers have all their log directories cordoned.',
      );
    const placed = placeReplicas(brokers, own.length, factor, randomOctets(2).readUInt16BE());
    return placed.map((replicas, partition) => ({ topic, partition, replicas }));
  });
  await terminal.print(
    `Current partition replica assignment\n${await currentJson(cluster, current)}\n\n` +
      `Proposed partition reassignment configuration\n${reassignmentJson(proposed)}\n`,
  );
}

/** @throws JavaError  if one of the brokers is not up */
async function checkedBrokers(cluster: Cluster, ids: readonly number[]) {
  const { brokers } = await cluster.describe([]);
  const unknown = ids.find((id) => !brokers.some((broker) => broker.id === id));
  if (unknown !== undefined) throw commandFailure(`Unknown broker id ${unknown}`);
  return brokers.filter(({ id }) => ids.includes(id));
}

/** @throws TerseError  with a line for each partition that failed */
function checkResults(
  results: readonly PartitionResult[],
  heading: (failed: readonly unknown[]) => string,
): void {
  const lines = results
    .filter(({ error }) => error !== null)
    .map((one) => `${partitionName(one)}: ${sentenceOf(one.error)}`);
  if (lines.length > 0) throw new TerseError([heading(lines), ...lines].join('\n'));
}

async function execute(cluster: Cluster, options: ReassignArgs, terminal: Terminal): Promise<void> {
  const rate = options.whole('throttle', 64) ?? -1;
  const logDirRate = options.whole('replica-alter-log-dirs-throttle', 64) ?? -1;
  const timeoutMs = options.whole('timeout', 64) ?? 10_000;
  const targets = await readTargets(options.text(FILE)!);
  checkTargets(targets);
  const ongoing = await cluster.retrying(() => listReassignments(cluster));
  if (ongoing.length > 0 && !options.has('additional'))
    throw new TerseError(
      'Cannot execute because there is an existing partition assignment.  Use --additional to override this and create' +
        ' a new partition assignment in addition to the existing one. The --additional flag can also be used to change' +
        ' the throttle by resubmitting the current reassignment.',
    );
  await checkedBrokers(cluster, [...new Set(targets.flatMap(({ replicas }) => replicas))]);
  const missing = new Set(targets.map(partitionName));
  const current = (await assignmentsOf(cluster, [...byTopic(targets).keys()])).filter((one) =>
    missing.delete(partitionName(one)),
  );
  if (missing.size > 0)
    check(
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      'Reassignment',
      `Unable to find partition: ${[...missing].join(', ')}`,
    );
  await terminal.print(
    `Current partition replica assignment\n\n${await currentJson(cluster, current)}\n\n` +
      'Save this to use as the --reassignment-json-file option during rollback\n',
  );
  const moves = logDirMovesOf(targets);
  if (rate >= 0 || logDirRate >= 0)
    await terminal.print(
      'Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.\n',
    );
  if (rate >= 0) {
    await throttleReplication(cluster, targets, current, ongoing, rate);
    await terminal.print(`The inter-broker throttle limit was set to ${rate} B/s\n`);
  }
  if (logDirRate >= 0) {
    await throttleLogDirs(
      cluster,
      moves.map(({ brokerId }) => brokerId),
      logDirRate,
    );
    await terminal.print(`The replica-alter-dir throttle limit was set to ${logDirRate} B/s\n`);
  }
  checkResults(
    await alterReassignments(cluster, targets, !options.has('disallow-replication-factor-change')),
    () => 'Error reassigning partition(s):',
  );
  await terminal.print(
    `Successfully started partition reassignment${plural(targets)} for ${targets.map(partitionName).join()}\n`,
  );
  await startLogDirMoves(cluster, moves, timeoutMs, terminal);
}

async function verify(cluster: Cluster, options: ReassignArgs, terminal: Terminal): Promise<void> {
  const targets = await readTargets(options.text(FILE)!);
  const ongoing = new Set((await cluster.retrying(() => listReassignments(cluster))).map(partitionName));
  const assignments = await assignmentsOf(cluster, [...byTopic(targets).keys()], true);
  const current = new Map(assignments.map((one) => [partitionName(one), one.replicas.join()]));
  const lines = targets.map((target) => {
    const [name, wanted] = [partitionName(target), target.replicas.join()];
    if (ongoing.has(name)) return `Reassignment of partition ${name} is still in progress.\n`;
    if (current.get(name) === wanted) return `Reassignment of partition ${name} is completed.\n`;
    return `There is no active reassignment of partition ${name}, but replica set is ${current.get(name) ?? ''} rather than ${wanted}.\n`;
  });
  const moves = logDirMovesOf(targets);
  const locations = await locateReplicas(
    cluster,
    moves.map(({ brokerId }) => brokerId),
  );
  const statuses = moves.map((move) => logDirMoveStatus(move, locations));
  await terminal.print(
    `Status of partition reassignment:\n${lines.join('')}${statuses.map((one) => one.text).join('\n')}\n`,
  );
  if (ongoing.size === 0 && statuses.every(({ isDone }) => isDone) && !options.has('preserve-throttles'))
    await clearThrottles(cluster, targets, terminal);
}

async function cancel(cluster: Cluster, options: ReassignArgs, terminal: Terminal): Promise<void> {
  const timeoutMs = options.whole('timeout', 64) ?? 10_000;
  const targets = await readTargets(options.text(FILE)!);
  const names = new Set(targets.map(partitionName));
  const active = (await cluster.retrying(() => listReassignments(cluster))).filter(
    (one) => names.has(partitionName(one)) && one.adding.length + one.removing.length > 0,
  );
  if (active.length === 0)
    await terminal.print('None of the specified partition reassignments are active.\n');
  else {
    checkResults(
      await alterReassignments(
        cluster,
        active.map((one) => ({ ...one, replicas: null })),
      ),
      (failed) => `Error cancelling partition reassignment${plural(failed)} for:`,
    );
    await terminal.print(
      `Successfully cancelled partition reassignment${plural(active)} for: ${active.map(partitionName).join()}\n`,
    );
  }
  const moves = logDirMovesOf(targets);
  const { current, future } = await locateReplicas(
    cluster,
    moves.map(({ brokerId }) => brokerId),
  );
  const reversals = moves.flatMap((move) => {
    const path = current(move, move.brokerId);
    return path === undefined || future(move, move.brokerId) === undefined ? [] : [{ ...move, path }];
  });
  // Kafka's tool ends this line without a line feed.
  if (reversals.length === 0) await terminal.print('None of the specified partition moves are active.');
  await startLogDirMoves(cluster, reversals, timeoutMs, terminal);
  if (!options.has('preserve-throttles')) await clearThrottles(cluster, targets, terminal);
}

async function list(cluster: Cluster, _: ReassignArgs, terminal: Terminal): Promise<void> {
  const part = (label: string, ids: readonly number[]): string =>
    ids.length === 0 ? '' : ` ${label}: ${ids.join()}.`;
  const lines = (await cluster.retrying(() => listReassignments(cluster))).map(
    (one) =>
      `${partitionName(one)}:${part('replicas', one.replicas)}${part('adding', one.adding)}${part('removing', one.removing)}\n`,
  );
  await terminal.print(
    lines.length === 0
      ? 'No partition reassignments found.\n'
      : `Current partition reassignments:\n${lines.join('')}`,
  );
}
