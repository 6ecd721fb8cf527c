/** What a client's software name (KIP-511) says about its behaviour. */

/** Also a library that wraps it. */
export const isLibrdkafka = (softwareName = ''): boolean =>
  /rdkafka|^confluent-kafka|^karafka/.test(softwareName);

/** After MESSAGE_TOO_LARGE. The other clients give the batch up, and aiokafka continues with the next sequence number. */
export const splitsBatches = (softwareName = ''): boolean =>
  softwareName === 'apache-kafka-java' || softwareName === 'kafka-python';

/**
 * The library sends max.poll.interval.ms as its rebalance timeout, and leaves its group when that time has passed. KafkaJS,
 * Sarama, franz-go and kafka-go have no such interval, and aiokafka does not send it. kafka-python 2 cannot be told from them.
 */
export const enforcesPollInterval = (softwareName = ''): boolean =>
  softwareName === 'apache-kafka-java' || softwareName === 'kafka-python' || isLibrdkafka(softwareName);

/** By default, each producer and consumer has a client id of its own. */
export const hasUniqueClientIds = (softwareName = ''): boolean => softwareName === 'apache-kafka-java';

/** The library is known to send all requests of a group member on one connection. */
export const hasOneGroupConnection = (softwareName = ''): boolean =>
  softwareName === 'apache-kafka-java' || softwareName === 'kafka-python' || isLibrdkafka(softwareName);

/** The library connects and looks for its group on threads of its own, when the application's start has already returned. */
export const connectsInBackground = isLibrdkafka;
