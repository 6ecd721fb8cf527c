import type { ProduceRequest } from '../../../protocol';
import { setMaxTimestamp } from '../../../protocol/batch';
import { Signs } from '../../../src/workarounds/kafkajs-signs';
import { batchOf, type Writing } from './kafkajs/old-client';

interface Seen extends Writing {
  readonly apiVersions?: number;
  readonly metadata?: readonly number[];
  readonly apiVersion?: number;
  readonly hasGateway?: boolean;
  readonly clientId?: string;
  readonly timeoutMs?: number;
  readonly maxTimestamp?: number;
}

test.each<[string, Seen, boolean]>([
  ['KafkaJS on a new connection', {}, true],
  ['KafkaJS on its first connection', { apiVersions: 2, metadata: [6] }, true],
  ["KafkaJS with Sarama's timeout, after Metadata", { metadata: [6], timeoutMs: 10_000 }, true],
  ["KafkaJS with Sarama's timeout, without idempotence", { producer: '-1/0/0', timeoutMs: 10_000 }, true],
  [
    "KafkaJS with Sarama's timeout, after Metadata at another broker",
    { hasGateway: true, timeoutMs: 10_000 },
    true,
  ],
  ['ruby-kafka', { apiVersion: 3, producer: '-1/0/0' }, false],
  ['kafka-go', { apiVersions: 0, metadata: [6] }, false],
  ['Java 2.1', { apiVersions: 2, leaderEpoch: -1 }, false],
  ['Sarama without idempotence', { producer: '-1/-1/0' }, false],
  ['Sarama before 1.45.1', { maxTimestamp: -1 }, false],
  ['Sarama 1.45.2 with its client id', { clientId: 'sarama' }, false],
  ['Sarama 1.45.2 with its timeout', { timeoutMs: 10_000 }, false],
  ['Sarama 1.45.2 after Metadata', { metadata: [7] }, false],
  ['a client that has used another version once', { metadata: [7, 6] }, false],
])('%s', (_name, seen, isKafkaJs) => {
  const {
    apiVersion = 7,
    apiVersions,
    clientId = 'app',
    maxTimestamp,
    metadata = [],
    timeoutMs = 30_000,
  } = seen;
  const signs = new Signs();
  if (apiVersions !== undefined) signs.noteApiVersions(apiVersions);
  for (const version of metadata) signs.noteMetadata(version);
  const records = batchOf('a', { producer: '7/0/0', ...seen });
  if (maxTimestamp !== undefined) setMaxTimestamp(records, 0, maxTimestamp);
  const topicData = [{ name: 't', topicId: '', partitionData: [{ index: 0, records }] }];
  const request: ProduceRequest = { transactionalId: null, acks: -1, timeoutMs, topicData };
  expect(
    signs.isKafkaJs(request, { apiKey: 0, apiVersion, correlationId: 1, clientId }, seen.hasGateway === true),
  ).toBe(isKafkaJs);
});
