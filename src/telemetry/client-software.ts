/** What a client's software name (KIP-511) says about its behaviour. */

/** Also a library that wraps it. */
export const isLibrdkafka = (softwareName = ''): boolean => /rdkafka|^confluent-kafka/.test(softwareName);

/** After MESSAGE_TOO_LARGE. The other clients give the batch up, and aiokafka continues with the next sequence number. */
export const splitsBatches = (softwareName = ''): boolean =>
  softwareName === 'apache-kafka-java' || softwareName === 'kafka-python';

/**
 * The library sends max.poll.interval.ms as its rebalance timeout, and leaves its group when that time has passed. KafkaJS and
 * the Go clients have no such interval, and aiokafka sends its session timeout.
 */
export const enforcesPollInterval = (softwareName = ''): boolean =>
  softwareName === 'apache-kafka-java' || softwareName === 'kafka-python' || isLibrdkafka(softwareName);
