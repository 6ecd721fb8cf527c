import type { Family } from './exposition';

/**
 * The names under which a Kafka meter such as `MessagesInPerSec` is exported: by the JMX exporter's own rules
 * and Strimzi's, by Confluent's monitoring stacks, and by Strimzi's metrics reporter.
 */
export const SPELLINGS: readonly (readonly [suffix: string, type: Family['type']])[] = [
  ['_total', 'counter'],
  ['persec', 'untyped'],
  ['persec_total', 'counter'],
];
