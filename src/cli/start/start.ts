/** `pyralog start`: runs a broker until a signal, or the end of its input, stops it. */

import { readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { addressText } from '../../../protocol';
import { isBug } from '../../base/is-bug';
import { setFastApiCalls } from '../../base/runtime/v8-internals';
import type { BrokerOptions, RunningBroker } from '../../broker/broker';
import type { BrokerConfig } from '../../config/broker-config';
import { CLIENT_TIMING, timingNotice } from '../../config/client-timing';
import type { TopicSpecs } from '../../config/environment/created-topics';
import { unreadVariables } from '../../config/environment/unread-variables';
import { VOTERS } from '../../config/other-brokers';
import { nodeMemoryPlan } from '../../host/node/heap';
import { ApiPorts, type WithApis } from '../../launch/apis';
import { onFreePorts, startTogether } from '../../launch/cluster-start';
import { loadConsole, loadRecordSchemas } from '../../launch/console';
import { newMemoryStorage, type StoredBroker, startOn } from '../../launch/node-storage';
import type { Seeding } from '../../launch/seed/seeding';
import { adminHostOf } from '../../services/admin/auth';
import { consolePolicyOf, lostLoginWarning, openConnectWarning } from '../../services/admin/console-policy';
import { type AdminServer, loadHttp, startAdmin } from '../../services/admin/server';
import type { TestEndpoint } from '../../services/admin/test-controls';
import { LogLevels, ROOT_LOGGER } from '../../telemetry/levels';
import { createLogger, type Logger } from '../../telemetry/logger';
import { type LineTarget, standardOutput } from '../../telemetry/output';
import { TestControls } from '../../test-controls/controls';
import { say } from '../../test-controls/dispatch';
import { injectFaults } from '../../test-controls/fault-file';
import { DirectoryStorage } from '../../test-controls/storage';
import { printable } from '../../text/printable';
import { version } from '../../version';
import { bugNotice } from '../parse/bug-report';
import { type StartArguments, UsageError } from './arguments';
import { claimCluster } from './cluster-claim';
import type { CodeCache } from './code-cache';
import { tuneCollector } from './collector';
import { readConfigs } from './configs';
import { containerSettings, isCalledAsKafka, kafkaStartupMessages } from './container-env';
import { checkDirectoryOf } from './data-directory';
import { defaultHostOf, LOOPBACK_NOTICE } from './default-host';
import { checkDemo, withDemo } from './demo-options';
import { logLevelOf } from './log-level';
import { checkMemory } from './memory-limit';
import { pausesOfOptimizer } from './optimizer';
import { OtherProcesses, obeyFirst, ownIndex, reportServing } from './processes';
import { httpUrl, logStreamOf, readyLine } from './ready';
import { serviceOf, startService } from './service';
import type { ServiceArguments } from './service-arguments';
import { isHangupIgnored, isRunByNpm, type Launch, ParentWatch, StopRequests } from './stop-signals';
import { hasLiveClients, isOpenToAll, withTestControls } from './test-controls';
import { V8Flags } from './v8-flags';

/**
 * A longer start opens the admin port early, to report the process as alive but not ready;
 * a shorter one skips that work.
 */
const ADMIN_EARLY_MS = 300;

const WITHOUT_ENV =
  'Pass each as --override SETTING=VALUE, or in the Helm chart under `config`. Only --env reads variables, and it also changes the default listeners and data directory.';

export async function start(args: ServiceArguments, codeCache?: CodeCache): Promise<void> {
  // A changed V8 flag voids the code cache of Node's own modules, which then take three times as long to load.
  if (args.adminPort !== -1 || args.registryPort !== undefined || args.restPort !== undefined) loadHttp();
  // The broker's own log levels, which clients may change, decide what is written.
  const stream = logStreamOf(args);
  const output = standardOutput(stream);
  const sink = createLogger({ level: 'debug', readable: stream.isTTY === true, target: output });
  const levels = new LogLevels(sink);
  const logger = levels.named(ROOT_LOGGER);
  const exit = exitAfter(output);
  let named = (message: string): string => message;
  const index = ownIndex();
  let hasFailed = false;
  const fail = (error: unknown): void => {
    hasFailed = true;
    for (const line of failureText(error, named).split('\n')) {
      if (args.readyJson) output.take(`pyralog: ${printable(line)}\n`);
      else logger.error(line);
    }
    // Timers and a socket of the failed start could keep the process alive.
    exit(1);
  };
  const others = new OtherProcesses(logger, sink, fail);
  const { serving, stop } = stopOnRequest(logger, exit, others);
  // The other processes have no input.
  const inputEnd = args.exitWithStdin && index === 0 ? endOfInput() : null;
  try {
    const options = withDemo(withTestControls(args, process.env));
    const logLevel = logLevelOf(options.logLevel, process.env);
    levels.setLevel(ROOT_LOGGER, logLevel);
    const service = serviceOf(args, process.env, logger);
    const flags = new V8Flags();
    flags.add(setFastApiCalls, true)(false);
    if (service !== null) {
      tuneCollector(flags, nodeMemoryPlan(), 1, logger);
      serving([await startService(service, args, process.env, logger)]);
      return saveCode(codeCache, flags);
    }
    const environment = containerSettings(options, process.env, logger);
    const all = readConfigs(options, environment, index === 0 ? logger : null);
    named = all[0]!.named;
    const remedy = environment === null ? WITHOUT_ENV : null;
    if (index === 0)
      for (const line of unreadVariables(process.env, all[0]!.config, remedy)) logger.warn(line);
    const memoryLine = checkMemory(all[0]!.config, options.processes, index === 0 ? logger : null);
    tuneCollector(flags, all[0]!.config.memory, options.nodes ?? 1, logger);
    checkDemo(options, all[0]!.config);
    const importData =
      index === 0 && !options.memory
        ? await checkDirectoryOf(options, environment, all[0]!.config, logger)
        : null;
    let configs = options.processes === undefined ? all : [all[index]!];
    const { config: first, needsAdmin } = configs[0]!;
    // Seed data is written through a client listener, which a controller-only node does not have.
    const hasSeeds = first.listeners.length > 0 && index === 0;
    const seeding = hasSeeds ? await seedingOf(options, environment?.topics ?? null, first, logger) : null;
    const controls = controlsOf(
      options,
      configs.map(({ config }) => config),
      logger,
    );
    let brokers: readonly RunningBroker[] = [];
    const endpoint = controls === null ? null : testEndpointOf(controls, options.testControls, first, logger);
    const admin = adminOf(first, needsAdmin, logger, fail, () => brokers, endpoint);
    const early = setTimeout(admin.open, ADMIN_EARLY_MS);
    const isDerived = first.cluster?.isVoter && first.value(VOTERS) === environment?.derivedVoters;
    if (first.cluster === null || isDerived)
      await new Promise<void>((go, stop) => claimCluster(configs[0]!, logger, go).catch(stop));
    await importData?.();
    const apiPorts = new ApiPorts(all.map(({ config }) => config));
    const nodeOptions = [...process.execArgv, process.env.NODE_OPTIONS].join(' ');
    const loadEvents = pausesOfOptimizer(nodeOptions, flags);
    const initialFloors = seeding?.initialFloors(
      first,
      configs.map(({ config }) => config.nodeId),
    );
    const memories = options.memory
      ? configs.map(() => newMemoryStorage(first.memory, configs.length))
      : null;
    const startOne = (
      at: number,
      more: Pick<BrokerOptions, 'beforeClients' | 'abandoned'>,
      known: Partial<BrokerConfig> = {},
    ): Promise<StoredBroker & WithApis> => {
      const config = { ...configs[at]!.config, ...known };
      const own = configs.length === 1 ? sink : sink.child({ node: config.nodeId });
      const shared = { logger: own, logLevel, controls: controls ?? undefined };
      const startBroker = (all: Omit<BrokerOptions, 'host'>): Promise<StoredBroker> =>
        startOn(memories?.[at] ?? { directory: config.logDir }, {
          initialFloors,
          loadEvents,
          ...all,
        });
      return apiPorts.startWithApis(startBroker, { config, ...shared, ...more });
    };
    const startAll = (
      seeds: Seeding | null,
      known: Partial<BrokerConfig> = {},
    ): Promise<(StoredBroker & WithApis)[]> =>
      Promise.all(configs.map((_, at) => startOne(at, { beforeClients: seeds?.beforeClients }, known)));
    const startOnPorts = (ports: readonly number[]): Promise<(StoredBroker & WithApis)[]> => {
      configs = readConfigs(options, environment, null, ports);
      const beforeClients = seeding?.beforeClients;
      return startTogether(ports.length, (at, abandoned) => startOne(at, { beforeClients, abandoned }));
    };
    const seedLater = async (seeds: Seeding | null): Promise<void> =>
      seeds?.afterStart(first, brokers[0]!.listeners, brokers[0]).catch((error: Error) => {
        // The ready line promises the seeds. Without it clients are already using the cluster, so it keeps running.
        if (options.readyJson) throw error;
        for (const line of error.message.split('\n')) logger.error(line);
      });
    const othersServe = index === 0 ? others.start(options.processes ?? 1) : null;
    const needsPorts = options.port === 0 && options.nodes !== undefined;
    const started = await (needsPorts ? onFreePorts(configs.length, startOnPorts) : startAll(seeding));
    brokers = started;
    controls?.serve({
      get brokers() {
        return brokers;
      },
      seeds: seeding,
      storages: memories ?? started.map(({ directory }) => new DirectoryStorage(directory!)),
      async restart(change, needsSeeds) {
        // Clients remember the cluster id, even if the directory is now empty.
        const { clusterId } = brokers[0]!;
        await Promise.all(brokers.map((broker) => broker.stop()));
        await change();
        const seeds = needsSeeds ? seeding : null;
        brokers = await startAll(seeds, { clusterId });
        serving(brokers);
        await seedLater(seeds);
      },
      async startNode(at, abandoned) {
        memories?.[at]?.reopen();
        const restarted = await startOne(at, { abandoned });
        brokers = brokers.with(at, restarted);
        serving(brokers);
      },
    });
    clearTimeout(early);
    serving(started);
    if (index === 0) logger.info(memoryLine);
    if (index === 0) logger.info(timingNotice(configs[0]!.config.value(CLIENT_TIMING)));
    // A script that waits for the first broker's log line must find all brokers ready.
    await othersServe;
    for (const { apis, clusterId, directory, listeners, nodeId } of started) {
      for (const { announcement } of Object.values(apis)) logger.info({ nodeId }, announcement);
      const at = listeners.map(addressText).join(', ');
      logger.info(
        { clusterId, nodeId, dataDirectory: directory, startMs: Math.round(performance.now()) },
        `Pyralog ${version} ${at === '' ? 'is a controller, without clients' : `serves Kafka on ${at}`}`,
      );
      if (options.env !== undefined || isCalledAsKafka()) logger.info(kafkaStartupMessages(nodeId));
    }
    if (index === 0 && defaultHostOf(options) !== null) logger.info(LOOPBACK_NOTICE);
    const adminServer = await admin.open();
    if (adminServer !== null) announceConsole(adminServer, started[0]!, logger);
    if (index > 0) reportServing();
    await seedLater(seeding);
    if (hasFailed) return;
    if (options.demo) await startDemo(() => brokers[0]!, logger);
    if (options.readyJson) await print(readyLine(started, adminServer, process.pid, configs[0]!.warnings));
    saveCode(codeCache, flags);
    // Data in memory ends with the process, so a graceful shutdown would only make the caller wait.
    void inputEnd?.then(() => (options.memory ? exit(0) : stop('Standard input has closed', 1, 'event')));
  } catch (error) {
    fail(error);
  }
}

/** Features were loaded under the current flags, and this bundle under the defaults. */
function saveCode(cache: CodeCache | undefined, flags: V8Flags): void {
  cache?.save();
  if (cache?.hasMisses) flags.withDefaults(() => cache.save());
}

/** Resolves also if the reader has gone. */
const print = (text: string): Promise<unknown> =>
  new Promise((done) => process.stdout.once('error', done).write(text, done));

/** The caller may have been killed, so that nothing else would end a start or a shutdown that hangs. */
const AFTER_INPUT_MS = 10_000;

/** Resolves when standard input closes. From then on the process has a limited time. */
async function endOfInput(): Promise<void> {
  await new Promise((done) => process.stdin.once('end', done).once('error', done).resume());
  setTimeout(() => process.exit(1), AFTER_INPUT_MS);
}

/** null without seeds. Their code is loaded on demand. */
async function seedingOf(
  { demo, seed = [] }: StartArguments,
  topics: TopicSpecs | null,
  { memory }: BrokerConfig,
  logger: Logger,
): Promise<Seeding | null> {
  if (seed.length === 0 && topics === null && !demo) return null;
  const { Seeding } = await import('../../launch/seed/seeding');
  const seeding = Seeding.read(seed, topics, logger, memory.totalBytes);
  if (demo) seeding.add((await import('../../demo/demo')).SEEDS);
  return seeding;
}

async function startDemo(broker: () => RunningBroker, logger: Logger): Promise<void> {
  const { linkRoute } = await import('../../launch/seed/seeding');
  // Test controls replace the broker, so each connection looks it up again.
  const route = linkRoute(
    { nodeId: broker().nodeId, connect: (...args) => broker().connect(...args) },
    // The console lists only ordinary clients, but under an authorizer the demo needs the broker's permissions.
    { isAnonymous: broker().services.authorizer === null },
  );
  (await import('../../demo/demo')).startTraffic(route, logger);
}

/** null: test controls are disabled. */
function controlsOf(
  options: StartArguments,
  configs: readonly BrokerConfig[],
  logger: Logger,
): TestControls | null {
  const { faults, testControls } = options;
  const liveClients = hasLiveClients(options, process.env);
  if (testControls === undefined && faults === undefined) return null;
  if (testControls !== undefined && configs[0]!.value('admin.port') === '-1')
    throw new UsageError(
      `--test-controls: there is no admin port; ${options.adminPort === undefined ? 'add' : 'change the flag to'} --admin-port 9644`,
    );
  const controls = new TestControls((message) => logger.warn(message), liveClients, loadRecordSchemas);
  controls.expectNodes(configs);
  if (faults !== undefined)
    for (const warning of injectFaults(controls, faults, readBytes(faults))) logger.warn(warning);
  return controls;
}

function readBytes(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new UsageError(`Cannot read ${path}: ${(error as Error).message}`);
  }
}

function testEndpointOf(
  controls: TestControls,
  scope: string | undefined,
  config: BrokerConfig,
  logger: Logger,
): TestEndpoint | null {
  if (scope === undefined) return null;
  return {
    isOpenToAll: isOpenToAll(scope, config, logger),
    run: (command, args) => say(controls, command, args),
  };
}

type Exit = (code: number) => void;

/** How long the exit waits for a stalled log reader. */
const LAST_LINES_MS = 1_000;

/** Returns a function that ends the process when the last lines of the log are written. */
function exitAfter(output: LineTarget): Exit {
  return (code) => {
    setTimeout(() => process.exit(code), LAST_LINES_MS);
    output.whenWritten(() => process.exit(code));
  };
}

function failureText(error: unknown, named: (message: string) => string): string {
  if (error instanceof UsageError || !isBug(error)) return named((error as Error).message);
  return `${(error as Error).stack}\n${bugNotice()}`;
}

/** `open` opens the admin port if there is one; further calls return the same promise. It never rejects. */
function adminOf(
  config: BrokerConfig,
  isNeeded: boolean,
  logger: Logger,
  fail: (error: unknown) => void,
  brokers: () => readonly RunningBroker[],
  endpoint: TestEndpoint | null,
): { open(): Promise<AdminServer | null> } {
  const firstPort = config.int('admin.port');
  // Each process has its own metrics.
  const port = firstPort > 0 ? firstPort + ownIndex() : firstPort;
  const host = adminHostOf(config);
  const open = async (): Promise<AdminServer | null> => {
    try {
      const admin: AdminServer = await startAdmin({ host, port }, brokers, {
        config,
        logger,
        tests: endpoint,
        loadConsole,
      });
      logger.info(`Health and metrics on ${addressText(admin)}`);
      return admin;
    } catch (error) {
      if (isNeeded) fail(error);
      else
        logger.info(
          `${(error as Error).message}; the admin port is off. Choose another with --admin-port N.`,
        );
      return null;
    }
  };
  let opening: Promise<AdminServer | null> | null = null;
  return {
    open: () => {
      if (port < 0) return Promise.resolve(null);
      opening ??= open();
      return opening;
    },
  };
}

function announceConsole(admin: AdminServer, { services }: RunningBroker, logger: Logger): void {
  const policy = consolePolicyOf(services);
  if (policy.isOn) logger.info(`Console on ${httpUrl(admin)}`);
  else logger.info(`The console is off: ${policy.reason}`);
  for (const warning of [lostLoginWarning(services), openConnectWarning(services)])
    if (warning !== null) logger.warn(warning);
}

type Stoppable = Pick<RunningBroker, 'stop'>;

type Stop = (reason: string, code: number, source: 'signal' | 'event') => void;

/** `serving` takes the brokers once they are ready. */
function stopOnRequest(
  logger: Logger,
  exit: Exit,
  others: OtherProcesses,
): { serving(brokers: readonly Stoppable[]): void; readonly stop: Stop } {
  let serving: readonly Stoppable[] | null = null;
  const requests = new StopRequests();
  const stopAll = (brokers: readonly Stoppable[]): void => {
    Promise.all([...brokers, others].map((each) => each.stop())).then(
      () => {
        logger.info('Stopped');
        // Connections that are still closing must not keep the process alive.
        exit(0);
      },
      (error: unknown) => {
        logger.error(`Stop failed: ${String(error)}`);
        // A failed disk may never respond; acknowledged data is in the journal.
        exit(1);
      },
    );
  };
  const stop: Stop = (reason, code, source) => {
    const decision = requests.decide(performance.now(), source);
    // Acknowledged data is on disk. (By default the first process of a container would ignore the signal.)
    if (decision === 'end') process.exit(code);
    if (decision === 'repeated') return;
    logger.info(`${reason}: stopping`);
    if (serving !== null) stopAll(serving);
    // A nearly complete startup is shut down gracefully; a long recovery is aborted, which loses nothing.
    else setTimeout(() => serving === null && process.exit(code), START_GRACE_MS);
  };
  const onSignal = (signal: NodeJS.Signals): void => stop(signal, 128 + constants.signals[signal], 'signal');
  process.on('SIGINT', onSignal);
  process.on('SIGTERM', onSignal);
  // A service manager signals all processes, which must not count as a second request.
  if (ownIndex() > 0) obeyFirst(() => stop('Requested by node 0', 1, 'event'));
  let watch: NodeJS.Timeout | undefined;
  if (isRunByNpm(process.env.npm_lifecycle_script)) {
    const parent = new ParentWatch(process.ppid);
    watch = setInterval(() => {
      if (parent.hasEnded(process.ppid)) stop('npm has ended', 128 + constants.signals.SIGTERM, 'event');
    }, PARENT_WATCH_MS);
  }
  // After an ignored hangup, npm may exit while the broker keeps running.
  process.on('SIGHUP', isHangupIgnored(launch()) ? () => clearInterval(watch) : onSignal);
  return {
    serving(brokers) {
      serving = brokers;
      if (requests.isStopping) stopAll(brokers);
    },
    stop,
  };
}

const START_GRACE_MS = 500;
const PARENT_WATCH_MS = 100;

function launch(): Launch {
  const read = (path: string): string => {
    try {
      return readFileSync(path, 'utf8');
    } catch {
      return '';
    }
  };
  return {
    program: process.env._,
    parentStatus: read(`/proc/${process.ppid}/status`),
    standardInput: read('/proc/self/fdinfo/0'),
  };
}
