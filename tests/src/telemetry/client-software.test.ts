import { isLibrdkafka, splitsBatches } from '../../../src/telemetry/client-software';

test.each([
  ['librdkafka', true, false],
  ['confluent-kafka-dotnet', true, false],
  ['rust-rdkafka', true, false],
  ['rdkafka-ruby', true, false],
  ['karafka', true, false],
  ['apache-kafka-java', false, true],
  ['kafka-python', false, true],
  ['kgo', false, false],
  [undefined, false, false],
])('%s is built on librdkafka: %s, and splits batches: %s', (name, ...expected) => {
  expect([isLibrdkafka(name), splitsBatches(name)]).toEqual(expected);
});
