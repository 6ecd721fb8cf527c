/** Imports Kafka's data at the first start on its directory. The code for that is loaded on demand. */
import type { BrokerConfig } from '../config/broker-config';
import type { Logger } from '../telemetry/logger';

export interface ImportOutput {
  readonly logger: Logger;
  /** Draws the progress bar; null without a terminal. */
  readonly draw: ((text: string) => void) | null;
}

/**
 * Changes nothing. Returns the function that imports.
 *
 * @param refusal  Makes the error for a reason why the data cannot be imported.
 */
export async function planKafkaImport(
  directory: string,
  config: BrokerConfig,
  { draw, logger }: ImportOutput,
  refusal: (reason: string) => Error,
): Promise<() => Promise<void>> {
  const { planFirstStart, progressReporter } = await import('../migration/kafka-dir/bundle/kafka-dir');
  const reporter = progressReporter('Importing', {
    draw,
    info: (message) => logger.info(message),
    warn: (message) => logger.warn(message),
  });
  const refuse = (error: Error & { readonly code?: unknown }): never => {
    throw error.code === undefined ? error : refusal(error.message.replace(/\.$/, ''));
  };
  const run = await planFirstStart(directory, config, reporter).catch(refuse);
  return async () => {
    logger.info(`Importing Apache Kafka's data in ${directory}`);
    const summary = await run().finally(reporter.end).catch(refuse);
    logger.info(`${summary} Kafka's files are unchanged, and no longer needed here.`);
  };
}
