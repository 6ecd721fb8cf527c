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
  #warnings: readonly string[] = [];

  constructor(config: BrokerConfig, logger: Logger) {
    this.#config = config;
    this.#logger = logger;
  }

  /** Logs each warning once, and again only if its cause has ended in between. */
  check({ image, voterIds }: Pick<Metadata, 'image' | 'voterIds'>): void {
    const nodes = [...image.nodes.values()];
    if (nodes.every(({ rack }) => rack === null)) return;
    const racks = new Racks(undrained(image.brokers, this.#config));
    const isAtRisk = [...image.topicsById.values()].some(({ partitions }) =>
      partitions.some((partition) => racks.avoidableRisk(targetOf(partition)) !== null),
    );
    const warnings = [
      new Racks(nodes).quorumWarning(voterIds),
      racks.missingWarning,
      isAtRisk
        ? 'Some partitions would not survive the loss of a rack. "pyralog cluster status" lists them, and "pyralog cluster balance" spreads their replicas'
        : null,
    ].filter((warning) => warning !== null);
    for (const warning of warnings) if (!this.#warnings.includes(warning)) this.#logger.warn(warning);
    this.#warnings = warnings;
  }
}
