/** What can be wrong with one topic of a client. Brokers 1 and 2 stay well, and lead the healthy topics. */
import type { Library } from './driver';

/** Its disk fills up, and later it stops. */
export const FAULTY_ID = 3;
/** It does not vote, and stops too, so that a partition can lose its majority while the controller has one. */
export const SPARE_ID = 4;

/** The cases of one phase run side by side. */
export type Phase = 'quota' | 'backlog' | 'full disk' | 'stopped broker';

/** The replicas of each partition. */
export type Replicas = readonly (readonly number[])[];

export interface Client {
  readonly name: string;
  readonly library: Library;
  readonly isIdempotent: boolean;
}

export interface Case {
  readonly client: Client;
  /** Completes "beside a topic with". */
  readonly sickness: string;
  readonly phase: Phase;
  readonly healthyReplicas: Replicas;
  readonly sickReplicas: Replicas;
  readonly sickConfigs: Readonly<Record<string, string>>;
  readonly sickRecordSizeBytes: number;
  /** Whether the consumers subscribe to the sick topic too. */
  readonly readsSickTopic: boolean;
  readonly acks: -1 | 0;
  readonly consumerCount: number;
  /** KafkaJS's clients take these gateways in turn. */
  readonly gatewayIds: readonly number[];
}

/** Each step sends one record to the healthy topic, and one to a topic under a quota. */
export const STEP_COUNT = 50;
/** A client may exceed it for ten seconds before it is throttled. */
export const QUOTA_BYTES_PER_S = 10_000;
/** Of each partition. */
export const BACKLOG = { batchCount: 6, batchSizeBytes: 900_000 };

const KAFKAJS: Client = { name: 'KafkaJS', library: 'KafkaJS', isIdempotent: false };
const IDEMPOTENT_KAFKAJS: Client = { name: 'idempotent KafkaJS', library: 'KafkaJS', isIdempotent: true };
const LIBRDKAFKA: Client = { name: 'librdkafka', library: 'librdkafka', isIdempotent: false };

const NO_LEADER = 'no leader';

const ON_ALL: Replicas = [
  [1, 2, 3],
  [2, 1, 3],
];

const caseOf = (client: Client, sickness: string, phase: Phase, more: Partial<Case>): Case => ({
  client,
  sickness,
  phase,
  healthyReplicas: ON_ALL,
  sickReplicas: ON_ALL,
  sickConfigs: {},
  sickRecordSizeBytes: 0,
  readsSickTopic: true,
  acks: -1,
  consumerCount: 1,
  // It has to forward the records of the sick topic.
  gatewayIds: [1],
  ...more,
});

/** The size of each record, if all records together are to use up this many seconds of the quota. */
const sizeFor = (seconds: number): number => (seconds * QUOTA_BYTES_PER_S) / STEP_COUNT;

const CASES: readonly Case[] = [
  ...[KAFKAJS, LIBRDKAFKA].flatMap((client) => [
    caseOf(client, 'a quota', 'quota', { sickReplicas: [[2]], sickRecordSizeBytes: sizeFor(12) }),
    caseOf(client, 'a quota and acks=0', 'quota', {
      acks: 0,
      // An election may lose such records, and one replica has none.
      healthyReplicas: [[1], [2]],
      sickReplicas: [[2]],
      // Behind a gateway, the last records must wait for longer than the minute after which a tunnel's request expires.
      sickRecordSizeBytes: sizeFor(client === KAFKAJS ? 80 : 15),
    }),
    caseOf(client, 'a large backlog', 'backlog', {
      sickReplicas: [...ON_ALL, [3, 1, 2]],
      consumerCount: client === KAFKAJS ? 24 : 2,
      gatewayIds: [1, 2, 3],
    }),
  ]),
  ...[KAFKAJS, IDEMPOTENT_KAFKAJS, LIBRDKAFKA].flatMap((client) => [
    caseOf(client, 'a full disk', 'full disk', { sickReplicas: [[FAULTY_ID]] }),
    caseOf(client, 'too few in-sync replicas', 'stopped broker', {
      sickConfigs: { 'min.insync.replicas': '3' },
    }),
    caseOf(client, NO_LEADER, 'stopped broker', {
      sickReplicas: [[FAULTY_ID]],
    }),
    caseOf(client, 'a lost majority', 'stopped broker', {
      sickReplicas: [[2, FAULTY_ID, SPARE_ID]],
    }),
  ]),
  caseOf(KAFKAJS, `${NO_LEADER} since its gateway has stopped`, 'stopped broker', {
    sickReplicas: [[FAULTY_ID]],
    gatewayIds: [FAULTY_ID],
  }),
];

export const titleOf = ({ client, sickness }: Case): string =>
  `${client.name} beside a topic with ${sickness}`;

function onKafka(own: Case): Case[] {
  // It stops the broker.
  if (own.phase === 'full disk') return [];
  // KafkaJS rejects all metadata that has a partition without a leader, so its consumer would stop.
  const isStuck = own.client.library === 'KafkaJS' && own.sickness.startsWith(NO_LEADER);
  return [{ ...own, readsSickTopic: !isStuck }];
}

export function selectCases({
  kafka,
  only = '',
}: {
  readonly kafka?: boolean;
  readonly only?: string;
}): Case[] {
  const cases = CASES.filter((one) => new RegExp(only).test(titleOf(one)));
  return kafka ? cases.flatMap(onKafka) : cases;
}
