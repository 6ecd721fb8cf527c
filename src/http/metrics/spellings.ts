import type { Family } from './exposition';

/**
 * What becomes of a meter of Kafka such as `MessagesInPerSec`: with the JMX exporter's own rules and those of
 * Strimzi, with those of Confluent's monitoring stacks, and with Strimzi's metrics reporter.
 */
export const SPELLINGS: readonly (readonly [suffix: string, type: Family['type']])[] = [
  ['_total', 'counter'],
  ['persec', 'untyped'],
  ['persec_total', 'counter'],
];
