/** Lets the controller warn of replicas and voters that depend on one rack, whether or not it rebalances. */
import type { BrokerConfig } from '../../config/broker-config';
import { undrained } from '../../metadata/controller/placement';
import { Racks } from '../../metadata/racks';
import { targetOf } from '../../metadata/transitions';
import type { Metadata } from '../../metadata/types';
import type { Logger } from '../../telemetry/logger';

export class RackWarnings {
  readonly #config: BrokerConfig;
  readonly #logger: Logger;
  #hasWarnedOfPartitions = false;
  #quorumWarning: string | null = null;

  constructor(config: BrokerConfig, logger: Logger) {
    this.#config = config;
    this.#logger = logger;
  }

  /** Logs each warning once, and again only if its cause has ended in between. */
  check({ image, voterIds }: Pick<Metadata, 'image' | 'voterIds'>): void {
    const nodes = [...image.nodes.values()];
    if (nodes.every(({ rack }) => rack === null)) return;
    const quorumWarning = new Racks(nodes).quorumWarning(voterIds);
    if (quorumWarning !== null && quorumWarning !== this.#quorumWarning) this.#logger.warn(quorumWarning);
    this.#quorumWarning = quorumWarning;
    const racks = new Racks(undrained(image.brokers, this.#config));
    const isAtRisk = [...image.topicsById.values()].some(({ partitions }) =>
      partitions.some((partition) => racks.avoidableRisk(targetOf(partition)) !== null),
    );
    if (isAtRisk && !this.#hasWarnedOfPartitions)
      this.#logger.warn(
        'Some partitions would not survive the loss of a rack. "pyralog cluster status" lists them, and "pyralog cluster balance" spreads their replicas',
      );
    this.#hasWarnedOfPartitions = isAtRisk;
  }
}
