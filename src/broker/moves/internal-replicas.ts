/** Finds the internal topics that were created with fewer replicas than configured, and could have more by now. */

import { json, noBody, peerCall } from '../../cluster/peer-message';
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

/** Returns the replication factors that the receiver has configured for internal topics. */
const factorsCall = peerCall({
  name: 'balance.internal-factors',
  since: '0.2.0',
  request: noBody,
  response: json<readonly (readonly [topicName: string, factor: number])[]>(),
});

const REQUEST_TIMEOUT_MS = 1_000;

export class InternalReplicas {
  readonly #options: InternalReplicasOptions;

  constructor(options: InternalReplicasOptions) {
    this.#options = options;
    factorsCall.handle(options.peers, (_request, respond) => respond([...internalFactors(options.config)]));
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
    factorsCall.send(peers, Math.min(...brokerIds), null, REQUEST_TIMEOUT_MS, (_error, factors) =>
      done(short(new Map(factors))),
    );
  }

  #hasFewer(name: string, count: number): boolean {
    const { image } = this.#options.metadata();
    if (name === SCHEMAS_TOPIC_NAME && !isProtectedSchemasTopic(name, image)) return false;
    const topic = image.topicsByName.get(name);
    return topic?.partitions.some((partition) => targetOf(partition).length < count) === true;
  }
}
