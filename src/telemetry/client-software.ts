/** What a client's software name (KIP-511) says about its behaviour. */

/** Also a library that wraps it. */
export const isLibrdkafka = (softwareName = ''): boolean => /rdkafka|^confluent-kafka/.test(softwareName);

/** After MESSAGE_TOO_LARGE. The other clients give the batch up, and aiokafka continues with the next sequence number. */
export const splitsBatches = (softwareName = ''): boolean =>
  softwareName === 'apache-kafka-java' || softwareName === 'kafka-python';
