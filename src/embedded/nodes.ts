/** The brokers of one `Broker` object: their startup, storage and restarts. */
import { join } from 'node:path';
import { MemoryDisk } from '../../storage';
import { type BrokerOptions, type RunningBroker, startBroker } from '../broker/broker';
import { type BrokerConfig, loadBrokerConfig } from '../config/broker-config';
import { storeDirectory } from '../data-dir/location';
import type { Listener } from '../host/host';
import type { IdFloors } from '../host/id-floors';
import { nodeMemoryPlan } from '../host/node/heap';
import { nodeHost } from '../host/node/host';
import { API_NAMES, ApiPorts, type WithApis } from '../launch/apis';
import { startInDirectory } from '../launch/directory-broker';
import { checkDirectory, type Remedy } from '../launch/directory-check';
import { localNodeOverrides } from '../launch/local-nodes';
import type { Seeding } from '../launch/seed/seeding';
import type { TestControls } from '../test-controls/controls';
import { DirectoryStorage, MemoryStorage, type NodeStorage, type TestWorld } from '../test-controls/storage';
import { type LogChoice, loggerOf } from './log';
import { optionProblems } from './options';

type Storage = 'memory' | { readonly memoryBytesMax: number } | { readonly directory: string };

/** The options of `Broker.start` that concern its nodes. */
export interface NodesOptions {
  readonly nodes?: number | undefined;
  readonly port?: number | undefined;
  readonly host?: string | undefined;
  readonly storage?: Storage | undefined;
  readonly config?: Readonly<Record<string, string | number | bigint | boolean>> | undefined;
  readonly log?: LogChoice | undefined;
  readonly seed?: string | readonly object[] | undefined;
  readonly registry?: boolean | { readonly port: number } | undefined;
  readonly rest?: boolean | { readonly port: number } | undefined;
}

type Node = RunningBroker & WithApis;
type StartOptions = Omit<BrokerOptions, 'host'>;

const DEFAULT_MEMORY_BYTES_MAX = 1024 ** 3;

const IN_MEMORY_DEFAULTS = {
  // A journal in memory protects nothing, and its files are written in full when they are created: small ones
  // start faster and use less memory.
  'journal.file.bytes': String(2 * 1024 * 1024),
  // Spare files and a cache of recent batches save work on a disk. Here they would only hold memory.
  'journal.spare.bytes': '0',
  'journal.recent.bytes': String(4 * 1024 * 1024),
};

const PORT_ATTEMPTS = 5;

/** Invalid options or configuration keys, with one line per error. */
export class InvalidOptionsError extends Error {}

export class EmbeddedNodes implements TestWorld {
  storages: readonly NodeStorage[];
  readonly #options: NodesOptions;
  readonly #shared: Omit<StartOptions, 'config'>;
  readonly #seeding: Seeding | null;
  /** For a cluster: its nodes must know each other's ports before they listen. */
  #ports: readonly number[] | null = null;
  /** null until a restart, which may be on an empty directory while clients still remember the cluster id. */
  #clusterId: string | null = null;
  #apiPorts: ApiPorts | null = null;
  #brokers: readonly Node[] = [];

  private constructor(options: NodesOptions, shared: Omit<StartOptions, 'config'>, seeding: Seeding | null) {
    const { nodes = 1, storage = 'memory' } = options;
    this.#options = options;
    this.#seeding = seeding;
    this.#shared = shared;
    this.storages = Array.from({ length: nodes }, (_, index) =>
      isDirectory(storage)
        ? new DirectoryStorage(nodes === 1 ? storage.directory : join(storage.directory, String(index)))
        : new MemoryStorage(() => newDisk(storage)),
    );
  }

  static async start(options: NodesOptions, controls: TestControls): Promise<EmbeddedNodes> {
    const problems = optionProblems(options);
    if (problems.length > 0) throw new InvalidOptionsError(problems.join('\n'));
    const logger = loggerOf(options.log ?? 'error');
    const { seed } = options;
    // Most programs have no seed data, and should not pay for loading the client.
    const seeding =
      seed === undefined ? null : (await import('../launch/seed/seeding')).Seeding.of(seed, logger);
    const all = new EmbeddedNodes(options, { controls, logger }, seeding);
    await all.#checkDirectory();
    await all.#start(seeding);
    controls.serve(all);
    return all;
  }

  get brokers(): readonly Node[] {
    return this.#brokers;
  }

  async restart(change: () => Promise<void>, needsSeeds: boolean): Promise<void> {
    this.#clusterId = this.#brokers[0]!.clusterId;
    await this.stop();
    await change();
    await this.#start(needsSeeds ? this.#seeding : null);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#brokers.map((broker) => broker.stop()));
  }

  async startNode(index: number, abandoned: Promise<never>): Promise<void> {
    const storage = this.storages[index]!;
    if (storage instanceof MemoryStorage) storage.reopen();
    const config = this.#ports === null ? this.#configOf({}) : this.#configAt(index, this.#ports);
    const started = await this.#startAt(index, { config, abandoned });
    this.#brokers = this.#brokers.with(index, started);
  }

  #startAt(index: number, own: Pick<StartOptions, 'abandoned' | 'beforeClients' | 'config'>): Promise<Node> {
    // The nodes of a cluster differ only in their ids, which are their indexes.
    const { config } = own;
    this.#apiPorts ??= new ApiPorts(
      this.storages.length === 1 ? [config] : this.storages.map((_place, nodeId) => ({ ...config, nodeId })),
    );
    const nodeIds = this.storages.length === 1 ? [config.nodeId] : [...this.storages.keys()];
    const floors = this.#seeding?.initialFloors(config, nodeIds);
    return this.#apiPorts.startWithApis((all) => startAt(this.storages[index]!, all, floors), {
      ...own,
      ...this.#shared,
    });
  }

  async #checkDirectory(): Promise<void> {
    const { nodes = 1, storage } = this.#options;
    if (!isDirectory(storage)) return;
    const { importData, warnings } = await checkDirectory({
      // The ports of a cluster are not known yet, and do not matter here.
      config: nodes === 1 ? this.#configOf({}) : this.#configAt(0, [9092]),
      directory: storage.directory,
      nodes: nodes === 1 ? null : nodes,
      spell: startCall,
      output: { logger: this.#shared.logger, draw: null },
    });
    for (const warning of warnings) this.#shared.logger.warn(warning);
    await importData?.();
    this.storages = this.storages.map((each) =>
      each instanceof DirectoryStorage ? new DirectoryStorage(storeDirectory(each.directory)) : each,
    );
  }

  /** @param seeding  null if the data has the seeds already, or should not have them. */
  async #start(seeding: Pick<Seeding, 'beforeClients' | 'afterStart'> | null): Promise<void> {
    const { nodes = 1, port = 0 } = this.#options;
    if (nodes === 1) {
      const config = this.#configOf({});
      const beforeClients = seeding?.beforeClients;
      this.#brokers = [await this.#startAt(0, { config, beforeClients })];
      return;
    }
    if (port > 0) this.#ports = Array.from({ length: nodes }, (_, index) => port + index);
    if (this.#ports !== null) return this.#startCluster(this.#ports, seeding);
    for (let attempt = 1; ; attempt++) {
      const ports = await freePorts(nodes);
      try {
        await this.#startCluster(ports, seeding);
        this.#ports = ports;
        return;
      } catch (error) {
        // Another process took a port that was free a moment ago.
        const isTaken = (error as { code?: unknown }).code === 'EADDRINUSE';
        if (!isTaken || attempt === PORT_ATTEMPTS) throw error;
      }
    }
  }

  #configOf(own: NodesOptions): BrokerConfig {
    const all = { ...this.#options, ...own };
    const known = this.#clusterId === null ? {} : { 'cluster.id': this.#clusterId };
    return configOf({ ...all, config: { ...known, ...all.config } });
  }

  #configAt(index: number, ports: readonly number[]): BrokerConfig {
    const own = Object.fromEntries(localNodeOverrides(index, ports));
    return this.#configOf({ port: ports[index], config: { ...this.#options.config, ...own } });
  }

  async #startCluster(ports: readonly number[], seeding: Pick<Seeding, 'afterStart'> | null): Promise<void> {
    // The other nodes would wait forever for one that fails to start.
    let abandon: (reason: unknown) => void = () => {};
    const abandoned = new Promise<never>((_resolve, reject) => {
      abandon = reject;
    });
    abandoned.catch(() => {});
    const starts = ports.map(async (_port, index) => {
      try {
        const config = this.#configAt(index, ports);
        return await this.#startAt(index, { config, abandoned });
      } catch (error) {
        abandon(error);
        throw error;
      }
    });
    const settled = await Promise.allSettled(starts);
    const running = settled.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    if (running.length < ports.length) {
      await Promise.all(running.map((broker) => broker.stop()));
      await abandoned;
    }
    this.#brokers = running;
    await seeding
      ?.afterStart(this.#configAt(0, ports), running[0]!.listeners, running[0])
      .catch(async (error: Error) => {
        await this.stop();
        throw error;
      });
  }
}

function startCall({ directory, nodes, settings }: Remedy): string {
  // Unlike `--nodes 1`, the option `nodes: 1` uses the directory itself.
  if (nodes === 1)
    return startCall({
      directory: join(directory, '0'),
      nodes: null,
      settings: { ...settings, 'node.id': '0' },
    });
  const config = Object.keys(settings).length === 0 ? undefined : settings;
  return `Broker.start(${JSON.stringify({ nodes: nodes ?? undefined, storage: { directory }, config })})`;
}

const isDirectory = (storage: Storage | undefined): storage is { readonly directory: string } =>
  typeof storage === 'object' && 'directory' in storage;

function newDisk(storage: 'memory' | { readonly memoryBytesMax: number }): MemoryDisk {
  const sizeBytesMax = storage === 'memory' ? DEFAULT_MEMORY_BYTES_MAX : storage.memoryBytesMax;
  return new MemoryDisk((run) => void setImmediate(run), sizeBytesMax);
}

function startAt(
  storage: NodeStorage,
  options: StartOptions,
  initialFloors?: IdFloors,
): Promise<RunningBroker> {
  if (storage instanceof DirectoryStorage)
    return startInDirectory({ directory: storage.directory, initialFloors, ...options });
  return startInMemory((storage as MemoryStorage).disk, options, initialFloors);
}

async function startInMemory(
  disk: MemoryDisk,
  options: StartOptions,
  idFloors?: IdFloors,
): Promise<RunningBroker> {
  const running = await startBroker({
    host: { ...nodeHost(disk, options.config.memory), idFloors },
    ...options,
  });
  const stop = async (): Promise<void> => {
    // The data is discarded with the broker, so writes blocked by a full disk need not wait.
    disk.liftLimit();
    await running.stop().catch((error: { readonly code?: unknown }) => {
      if (error.code !== 'ENOSPC') throw error;
    });
  };
  return { ...running, stop };
}

/** Finds free ports in advance: nodes must know each other's ports before they listen. */
async function freePorts(count: number): Promise<readonly number[]> {
  const { network } = nodeHost(new MemoryDisk(() => {}, 0));
  const open = Array.from(
    { length: count },
    () =>
      new Promise<Listener>((resolve, reject) => {
        network.listen(
          { host: '127.0.0.1', port: 0 },
          () => null,
          (error, listener) => (listener === null ? reject(error) : resolve(listener)),
        );
      }),
  );
  const listeners = await Promise.all(open);
  await Promise.all(listeners.map((listener) => new Promise<void>((resolve) => listener.close(resolve))));
  return listeners.map(({ port }) => port);
}

function configOf(options: NodesOptions): BrokerConfig {
  const problems: string[] = [];
  const overrides = new Map(Object.entries(options.config ?? {}).map(([key, value]) => [key, String(value)]));
  for (const key of ['log.dirs', 'log.dir', 'admin.port', 'admin.host']) {
    if (overrides.has(key)) problems.push(`config ${key}: use the option ${ownOptions[key]} instead`);
  }
  for (const name of API_NAMES) {
    const option = options[name];
    if (option === undefined) continue;
    if (overrides.has(`${name}.port`))
      problems.push(`config ${name}.port: cannot be combined with the option ${name}`);
    if (option !== false) overrides.set(`${name}.port`, String(option === true ? 0 : option.port));
  }
  if (overrides.has('listeners')) {
    if (options.port !== undefined || options.host !== undefined)
      problems.push('config listeners: cannot be combined with the options host and port');
  } else {
    const host = options.host ?? '127.0.0.1';
    const address = host.includes(':') ? `[${host}]` : host;
    overrides.set('listeners', `PLAINTEXT://${address}:${options.port ?? 0}`);
  }
  if (!isDirectory(options.storage))
    for (const [key, value] of Object.entries(IN_MEMORY_DEFAULTS))
      overrides.set(key, overrides.get(key) ?? value);
  const memory = nodeMemoryPlan(options);
  const { config, errors, warnings } = loadBrokerConfig({ file: null, overrides, memory });
  // Unlike a file, which may be shared with other brokers, these keys are for this one, so an unknown key is
  // an error.
  problems.push(...warnings.map((message) => message.replace(' is ignored.', '')), ...(errors ?? []));
  if (config === null || problems.length > 0) throw new InvalidOptionsError(problems.join('\n'));
  return config;
}

const ownOptions: Readonly<Record<string, string>> = {
  'log.dirs': 'storage: { directory }',
  'log.dir': 'storage: { directory }',
  'admin.port': 'adminPort',
  'admin.host': 'host',
};
