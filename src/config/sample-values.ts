/**
 * The values in Kafka's sample properties file that differ from Kafka's defaults. Its replication factors of 1 are left out:
 * a single broker does not need them, and they would keep a cluster from replicating its internal topics.
 */
export const sampleValues: ReadonlyMap<string, string> = new Map([['group.initial.rebalance.delay.ms', '0']]);
