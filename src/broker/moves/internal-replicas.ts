/** Finds the internal topics that were created with fewer replicas than configured, and could have more by now. */
import type { Peers } from '../../cluster/types';
import type { BrokerConfig } from '../../config/broker-config';
import { internalFactors } from '../../metadata/internal-topics';
import { isProtectedSchemasTopic, SCHEMAS_TOPIC_NAME } from '../../metadata/schemas-topic';
import { targetOf } from '../../metadata/transitions';
import type { Metadata } from '../../metadata/types';

export interface InternalReplicasOptions {
  readonly config: BrokerConfig;
  readonly peers: Pick<Peers, 'request' | 'onRequest'>;
  readonly metadata: () => Pick<Metadata, 'image'>;
}

type Factors = ReadonlyMap<string, number>;

const FACTORS = 'balance.internal-factors';
const REQUEST_TIMEOUT_MS = 1_000;

export class InternalReplicas {
  readonly #options: InternalReplicasOptions;

  constructor(options: InternalReplicasOptions) {
    this.#options = options;
    options.peers.onRequest(FACTORS, (_from, _body, respond) =>
      respond(Buffer.from(JSON.stringify([...internalFactors(options.config)]))),
    );
  }

  /**
   * `done` gets the replication factors of the topics that are to grow, by name; it may be called at once.
   *
   * @param brokerIds  The brokers that can take replicas.
   */
  findShort(brokerIds: readonly number[], done: (factors: Factors) => void): void {
    const { config, peers } = this.#options;
    const short = (factors: Factors): Factors =>
      new Map(
        [...factors].filter(([name, factor]) => this.#hasFewer(name, Math.min(factor, brokerIds.length))),
      );
    if (config.listeners.length > 0) return done(short(internalFactors(config)));
    if (![...internalFactors(config).keys()].some((name) => this.#hasFewer(name, brokerIds.length)))
      return done(new Map());
    // These are settings of brokers, which the file of a dedicated controller rarely repeats.
    peers.request(Math.min(...brokerIds), FACTORS, Buffer.alloc(0), REQUEST_TIMEOUT_MS, (error, response) =>
      done(short(new Map(error === null ? JSON.parse(response!.toString()) : []))),
    );
  }

  #hasFewer(name: string, count: number): boolean {
    const { image } = this.#options.metadata();
    if (name === SCHEMAS_TOPIC_NAME && !isProtectedSchemasTopic(name, image)) return false;
    const topic = image.topicsByName.get(name);
    return topic?.partitions.some((partition) => targetOf(partition).length < count) === true;
  }
}
