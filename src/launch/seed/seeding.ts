/** `--seed` and `KAFKA_CREATE_TOPICS`: data that is loaded into a broker before clients connect. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { BeforeClients, RunningBroker } from '../../broker/broker';
import { Cluster, type ClusterOptions } from '../../client/cluster';
import { BrokerConnectionError } from '../../client/errors';
import { InProcessSocket } from '../../client/in-process-socket';
import type { BrokerConfig } from '../../config/broker-config';
import type { TopicSpecs } from '../../config/environment/created-topics';
import { inProcessEndpoint, nodeIdOfInProcessHost } from '../../config/in-process-listener';
import { hasAllVoters } from '../../config/quorum';
import { floorsAt } from '../../data-dir/clock-floors';
import { type IdFloors, NO_FLOORS } from '../../host/id-floors';
import { anonymous, brokerCaller } from '../../security/principal';
import type { Logger } from '../../telemetry/logger';
import { SEED_CLIENT_ID } from '../../test-controls/common/control-client';
import type { Remains, Reseeding } from '../../test-controls/common/reseeding';
import { applySeeds, type SeedCounts } from './apply';
import { SeedMemory } from './memory';
import { refill } from './refill';
import { applySchemaSeeds } from './schemas';
import { noSeeds, readSeeds, readTopicSpecs, type Seeds } from './seeds';
import { fileSource, objectSource, SeedError } from './sources';

const TIMEOUT_MS = 30_000;

interface BoundListener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

interface ListenerChoice {
  readonly interBrokerListenerName: string;
  readonly listeners: readonly { readonly name: string; readonly securityProtocol: string }[];
}

type Services = RunningBroker['services'];
type Route = Pick<ClusterOptions, 'bootstrap' | 'dial'>;

/**
 * A listener that requires neither a certificate nor a password; preferably the inter-broker listener, which
 * all brokers can reach.
 */
function openListener(config: ListenerChoice, bound: readonly BoundListener[]): BoundListener | undefined {
  const open = config.listeners.filter((one) => one.securityProtocol === 'PLAINTEXT').map(({ name }) => name);
  const name = open.find((one) => one === config.interBrokerListenerName) ?? open[0];
  return bound.find((one) => one.name === name);
}

/** Reaches every broker over the links of the cluster, by default with the permissions of a broker. */
export function linkRoute(
  broker: Pick<RunningBroker, 'nodeId' | 'connect'>,
  { isAnonymous = false } = {},
): Route {
  const caller = isAnonymous ? { ...brokerCaller, principal: anonymous } : brokerCaller;
  return {
    bootstrap: [inProcessEndpoint(broker.nodeId)],
    dial: async ({ host }) => {
      try {
        return await InProcessSocket.open((stream) =>
          broker.connect(nodeIdOfInProcessHost(host) ?? -1, stream, caller),
        );
      } catch (error) {
        throw new BrokerConnectionError('UNREACHABLE', `Cannot reach ${host}: ${(error as Error).message}`);
      }
    },
  };
}

export class Seeding implements Reseeding {
  readonly #seeds: Seeds;
  /** Folders that `pyralog clone` has written. */
  readonly #clones: string[] = [];
  /** True if a single broker has been seeded since its last start. */
  #isDone = false;
  #floors: IdFloors | undefined;

  private constructor(
    private readonly logger: Logger,
    private readonly warn: (message: string) => void,
    memoryBytes: number | undefined,
  ) {
    this.#seeds = noSeeds(Date.now(), new SeedMemory(memoryBytes));
  }

  /** @throws SeedError  for an unreadable file or invalid lines. */
  static read(
    files: readonly string[],
    specs: TopicSpecs | null,
    logger: Logger,
    memoryBytes?: number,
  ): Seeding {
    const seeding = new Seeding(logger, (message) => logger.warn(message), memoryBytes);
    for (const file of files) seeding.#readFile(file);
    if (specs !== null) readTopicSpecs(seeding.#seeds, specs.variable, specs.text, specs.separators);
    return seeding;
  }

  /** For embedding programs: a file, or the objects that its lines would hold. @throws SeedError */
  static of(seed: string | readonly object[], logger: Logger, memoryBytes?: number): Seeding {
    // By default an embedded broker logs only errors, and doubts about the data must not go unseen.
    const seeding = new Seeding(logger, (message) => logger.error(message), memoryBytes);
    if (typeof seed === 'string') seeding.#readFile(seed);
    else seeding.add(seed);
    return seeding;
  }

  /** Takes the objects that the lines of a file would hold. @throws SeedError */
  add(objects: readonly object[]): void {
    readSeeds(this.#seeds, objectSource(objects), this.warn);
  }

  #readFile(path: string): void {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) {
      if (!existsSync(join(path, 'clone.json')))
        throw new SeedError(
          `Cannot read ${path}: it is a folder, but has no clone.json of a finished pyralog clone`,
        );
      this.#clones.push(path);
      if (existsSync(join(path, 'schemas.jsonl'))) this.#readFile(join(path, 'schemas.jsonl'));
      return;
    }
    if (readSeeds(this.#seeds, fileSource(path, this.#seeds.memory), this.warn) === 0)
      this.warn(`${path}: the file has no seed data`);
  }

  /**
   * A clone is an earlier state of its source, so a new cluster skips the ids that the source's clients may hold. All
   * voters must agree on them, and a node that joins a running cluster must skip nothing.
   *
   * @param nodeIds  The nodes that this process starts.
   */
  initialFloors({ cluster }: BrokerConfig, nodeIds: readonly number[]): IdFloors | undefined {
    if (this.#clones.length === 0 || !hasAllVoters(cluster, nodeIds)) return undefined;
    const schemaId = this.#seeds.schemas.reduce((highest, { id }) => Math.max(highest, id ?? 0), 0);
    this.#floors ??= floorsAt(Date.now(), { ...NO_FLOORS, schemaId });
    return this.#floors;
  }

  /** For a single broker: `connect` serves this process before any client. @throws SeedError */
  readonly beforeClients: BeforeClients = async (connect, services) => {
    this.#isDone = false;
    const dial = (): Promise<InProcessSocket> =>
      InProcessSocket.open((stream) => connect(stream, brokerCaller));
    await this.#into({ bootstrap: [{ host: 'localhost', port: 0 }], dial }, false, services);
  };

  /**
   * For a broker in a cluster, which clients can already reach. A listener is preferred, because a weakly protected
   * link carries no clients. Only a broker may skip offsets, though.
   *
   * @throws SeedError
   */
  async afterStart(
    config: ListenerChoice,
    bound: readonly BoundListener[],
    broker?: Pick<RunningBroker, 'nodeId' | 'connect' | 'services'>,
  ): Promise<void> {
    if (this.#isDone) return;
    const listener = openListener(config, bound);
    const hasGaps =
      this.#clones.length > 0 || [...this.#seeds.records.values()].some((summary) => summary.hasGaps);
    if (broker !== undefined && (hasGaps || listener === undefined))
      return this.#into(linkRoute(broker), true, broker.services);
    if (listener === undefined)
      throw new SeedError('Seed data was not loaded: in a cluster it needs a PLAINTEXT listener');
    return this.#into({ bootstrap: [listener] }, true, broker?.services);
  }

  async topicNames(): Promise<ReadonlySet<string>> {
    const names = new Set([...this.#seeds.topics.keys(), ...this.#seeds.records.keys()]);
    for (const folder of this.#clones) {
      const { readManifest } = await import('../../migration/mirror/mirror');
      for (const { name } of readManifest(folder).topics) names.add(name);
    }
    return names;
  }

  /** @throws SeedError */
  reapply(broker: RunningBroker, remains: Remains): Promise<void> {
    return this.#into(linkRoute(broker), true, broker.services, remains);
  }

  async #into(
    route: Route,
    hasClients: boolean,
    services: Services | undefined,
    remains?: Remains,
  ): Promise<void> {
    const cluster = new Cluster({ clientId: SEED_CLIENT_ID, timeoutMs: TIMEOUT_MS, ...route });
    try {
      // Other brokers may have joined a broker that was configured as standalone.
      if (!hasClients && (await cluster.describe([])).brokers.length > 1) return;
      // First, because topics may validate their records.
      const schemas = await applySchemaSeeds(this.#seeds.schemas, services);
      const cloned = await this.#loadClones(cluster, hasClients, remains);
      const seeds = remains === undefined ? this.#seeds : await refill(cluster, this.#seeds, remains);
      const counts = await applySeeds(cluster, seeds, hasClients, this.warn, route.dial !== undefined);
      if (remains !== undefined) return;
      this.#isDone = !hasClients;
      this.logger.info(summaryOf([...cloned, counts], schemas));
    } finally {
      await cluster.close();
    }
  }

  async #loadClones(
    cluster: Cluster,
    hasClients: boolean,
    remains?: Remains,
  ): Promise<readonly SeedCounts[]> {
    const counts: SeedCounts[] = [];
    for (const folder of this.#clones) {
      const { loadClone } = await import('../../migration/mirror/mirror');
      const loading = loadClone(cluster, folder, hasClients, this.warn, remains).catch(
        (error: NodeJS.ErrnoException) => {
          throw error.code === undefined ? error : new SeedError(error.message, { cause: error });
        },
      );
      counts.push(await loading);
    }
    return counts;
  }
}

/** For example `Seeded 3 topics and 1 offset`. */
function summaryOf(all: readonly SeedCounts[], schemas: number): string {
  const sum = (name: keyof SeedCounts): number => all.reduce((total, one) => total + one[name], 0);
  const [topics, records, offsets] = [sum('topics'), sum('records'), sum('offsets')];
  const counts = Object.entries({ schema: schemas, topic: topics, record: records, offset: offsets }).filter(
    ([, count]) => count > 0,
  );
  const parts = counts.map(([name, count]) => `${count} ${name}${count === 1 ? '' : 's'}`);
  const last = parts.pop();
  if (last === undefined) return 'Seeded nothing: the data is already there';
  return `Seeded ${parts.length === 0 ? last : `${parts.join(', ')} and ${last}`}`;
}
