/** Whether a client's software name (KIP-511) is that of librdkafka, or of a library that wraps it. */
export const isLibrdkafka = (softwareName = ''): boolean => /rdkafka|^confluent-kafka/.test(softwareName);
