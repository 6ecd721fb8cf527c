/** `--seed` and `KAFKA_CREATE_TOPICS`: data that is loaded into a broker before clients connect. */
import { readFileSync, statSync } from 'node:fs';
import type { BeforeClients } from '../../broker/broker';
import { Cluster, type ClusterOptions } from '../../client/cluster';
import { InProcessSocket } from '../../client/in-process-socket';
import { brokerCaller } from '../../security/principal';
import type { Logger } from '../../telemetry/logger';
import { applySeeds, type SeedCounts } from './apply';
import { noSeeds, readSeedObjects, readSeeds, readTopicSpecs, SeedError, type Seeds } from './seeds';

/** Seeds are read into memory. */
const SIZE_BYTES_MAX = 64 * 1024 * 1024;
const TIMEOUT_MS = 30_000;

/** Topics from an environment variable. */
export interface TopicSpecs {
  readonly variable: string;
  readonly text: string;
  readonly separators: string;
}

interface BoundListener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

interface ListenerChoice {
  readonly interBrokerListenerName: string;
  readonly listeners: readonly { readonly name: string; readonly securityProtocol: string }[];
}

/**
 * A listener that requires neither a certificate nor a password; preferably the inter-broker listener, which
 * all brokers can reach.
 */
function openListener(config: ListenerChoice, bound: readonly BoundListener[]): BoundListener {
  const open = config.listeners.filter((one) => one.securityProtocol === 'PLAINTEXT').map(({ name }) => name);
  const name = open.find((one) => one === config.interBrokerListenerName) ?? open[0];
  const found = bound.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw new SeedError('Seed data was not loaded: in a cluster it needs a PLAINTEXT listener');
}

export class Seeding {
  readonly #seeds: Seeds;
  readonly #logger: Logger;
  /** True if a single broker has been seeded since its last start. */
  #isDone = false;

  private constructor(seeds: Seeds, logger: Logger) {
    this.#seeds = seeds;
    this.#logger = logger;
  }

  /** @throws SeedError  for an unreadable file or invalid lines. */
  static read(files: readonly string[], words: TopicSpecs | null, logger: Logger): Seeding {
    const seeds = noSeeds();
    let sizeBytes = 0;
    for (const file of files) {
      try {
        sizeBytes += statSync(file).size;
        if (sizeBytes <= SIZE_BYTES_MAX) readSeeds(seeds, file, readFileSync(file), Date.now());
      } catch (error) {
        throw error instanceof SeedError
          ? error
          : new SeedError(`Cannot read ${file}: ${(error as Error).message}`);
      }
      if (sizeBytes > SIZE_BYTES_MAX) {
        const limit = `${SIZE_BYTES_MAX / 1024 / 1024} MiB in total, because seed files are read into memory`;
        throw new SeedError(`${file}: expected ${limit}. Write larger amounts with pyralog produce`);
      }
    }
    if (words !== null) readTopicSpecs(seeds, words.variable, words.text, words.separators);
    return new Seeding(seeds, logger);
  }

  /** For embedding programs: a file, or the objects that its lines would hold. @throws SeedError */
  static of(seed: string | readonly object[], logger: Logger): Seeding {
    if (typeof seed === 'string') return Seeding.read([seed], null, logger);
    const seeds = noSeeds();
    readSeedObjects(seeds, seed, Date.now());
    return new Seeding(seeds, logger);
  }

  /** For a single broker: `connect` serves this process before any client. @throws SeedError */
  readonly beforeClients: BeforeClients = async (connect) => {
    this.#isDone = false;
    const dial = (): Promise<InProcessSocket> =>
      InProcessSocket.open((stream) => connect(stream, brokerCaller));
    await this.#into({ bootstrap: [{ host: 'localhost', port: 0 }], dial }, false);
  };

  /** For a broker in a cluster, which clients can already reach. @throws SeedError */
  async afterStart(config: ListenerChoice, bound: readonly BoundListener[]): Promise<void> {
    if (!this.#isDone) await this.#into({ bootstrap: [openListener(config, bound)] }, true);
  }

  async #into(options: Pick<ClusterOptions, 'bootstrap' | 'dial'>, hasClients: boolean): Promise<void> {
    const cluster = new Cluster({ clientId: 'pyralog-seed', timeoutMs: TIMEOUT_MS, ...options });
    try {
      // Other brokers may have joined a broker that was configured as standalone.
      if (!hasClients && (await cluster.describe([])).brokers.length > 1) return;
      const counts = await applySeeds(cluster, this.#seeds, hasClients);
      this.#isDone = !hasClients;
      this.#logger.info(summaryOf(counts));
    } finally {
      await cluster.close();
    }
  }
}

/** For example `Seeded 3 topics and 1 offset`. */
function summaryOf({ offsets, records, topics }: SeedCounts): string {
  const counts = Object.entries({ topic: topics, record: records, offset: offsets }).filter(
    ([, count]) => count > 0,
  );
  const parts = counts.map(([name, count]) => `${count} ${name}${count === 1 ? '' : 's'}`);
  const last = parts.pop();
  if (last === undefined) return 'Seeded nothing: the data is already there';
  return `Seeded ${parts.length === 0 ? last : `${parts.join(', ')} and ${last}`}`;
}
