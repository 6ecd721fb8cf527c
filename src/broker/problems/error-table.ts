/** What each error code means for the developer of a client, and what ends it. An error without a row is a problem too. */
import { ErrorCode, type ErrorName, errorName, errorOf } from '../../../protocol';
import { STANDARD_AUTHORIZER } from '../../config/protections';
import { ABORT_CAUTION, NEW_GROUP_CAUTION, SEEK_CAUTION } from '../../text/cautions';

/** Healthy clients get these as a step of the protocol, or as the response to "does it exist?". */
const NORMAL: readonly ErrorName[] = [
  'MEMBER_ID_REQUIRED',
  'REBALANCE_IN_PROGRESS',
  'STALE_MEMBER_EPOCH',
  'CONCURRENT_TRANSACTIONS',
  'DUPLICATE_SEQUENCE_NUMBER',
  'FETCH_SESSION_ID_NOT_FOUND',
  'FETCH_SESSION_TOPIC_ID_ERROR',
  'INVALID_FETCH_SESSION_EPOCH',
  'SHARE_SESSION_NOT_FOUND',
  'INVALID_SHARE_SESSION_EPOCH',
  'UNKNOWN_SUBSCRIPTION_ID',
  'REBOOTSTRAP_REQUIRED',
  'REPLICA_NOT_AVAILABLE',
  'OPERATION_NOT_ATTEMPTED',
  'TOPIC_ALREADY_EXISTS',
  'ELECTION_NOT_NEEDED',
  'NO_REASSIGNMENT_IN_PROGRESS',
  'GROUP_ID_NOT_FOUND',
  'TRANSACTIONAL_ID_NOT_FOUND',
  'RESOURCE_NOT_FOUND',
];

/** A restart or a failover causes these, and the retriable errors, for a moment. */
const TRANSIENT: readonly ErrorName[] = [
  'BROKER_NOT_AVAILABLE',
  'ILLEGAL_GENERATION',
  'UNKNOWN_MEMBER_ID',
  'FENCED_MEMBER_EPOCH',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'UNKNOWN_PRODUCER_ID',
  'TRANSACTION_ABORTABLE',
  'INVALID_RECORD_STATE',
];

/** Retriable in the protocol, but no failover causes them. */
const LASTING: readonly ErrorName[] = ['CORRUPT_MESSAGE', 'THROTTLING_QUOTA_EXCEEDED'];

const NORMAL_CODES: readonly number[] = NORMAL.map((name) => ErrorCode[name]);

export function isNormal(errorCode: number, request: unknown): boolean {
  const { allowReplicationFactorChange, memberEpoch } = (request ?? {}) as {
    allowReplicationFactorChange?: boolean;
    memberEpoch?: number;
  };
  // The client has asked for this check, because the controller may add replicas while the client plans its moves.
  if (errorCode === ErrorCode.INVALID_REPLICATION_FACTOR) return allowReplicationFactorChange === false;
  // A request to join creates a missing group, so the group exists and has another type.
  const isJoin = memberEpoch === 0;
  return NORMAL_CODES.includes(errorCode) && !(isJoin && errorCode === ErrorCode.GROUP_ID_NOT_FOUND);
}

export function isTransient(errorCode: number): boolean {
  const error = errorOf(errorCode);
  if (error === undefined || LASTING.includes(error.name)) return false;
  return error.retriable || TRANSIENT.includes(error.name);
}

const CHECK_CLUSTER = 'Run `pyralog cluster status` to see which brokers and partitions are unavailable.';
const POLL_REMEDY =
  'Poll or send heartbeats more often: lower max.poll.records, or raise max.poll.interval.ms and session.timeout.ms. In KafkaJS, call heartbeat() in a slow handler, or raise sessionTimeout.';
const FENCED: Readonly<Row> = [
  'Another producer has started with the same transactional.id and has fenced this one, or its transaction has timed out.',
  'Give each running instance its own transactional.id, and end each transaction within transaction.timeout.ms.',
];
const DROPPED: Readonly<Row> = [
  'The group keeps going on without this member, so its heartbeats and commits fail.',
  POLL_REMEDY,
];
const FEW_REPLICAS: Readonly<Row> = [
  'Fewer replicas are in sync than min.insync.replicas requires for acks=all.',
  'Start the missing brokers. Lower min.insync.replicas of the topic only if you accept that the loss of fewer disks then loses acknowledged records.',
];
const DENIED: Readonly<Row> = [
  'No ACL allows the request.',
  'Add an ACL (see `pyralog acl add --help`), or connect as another user.',
];
const TOPIC_GONE: Readonly<Row> = [
  'The client keeps using a topic that was deleted.',
  'Create the topic again, or restart the client.',
];

type Row = [cause: string, remedy: string];

export const ROWS: Partial<Record<ErrorName, Readonly<Row>>> = {
  UNKNOWN_SERVER_ERROR: ['The request failed in the broker.', 'Look for the error in the log of the broker.'],
  OFFSET_OUT_OF_RANGE: [
    'The consumer asked for an offset that is not in the log.',
    `It continues where auto.offset.reset says. Raise retention.ms if records are deleted before it reads them. \`pyralog group seek --help\` says how to choose another position. ${SEEK_CAUTION}`,
  ],
  CORRUPT_MESSAGE: [
    'A batch is damaged, or a record for a compacted topic has no key.',
    'Give each record of a compacted topic a key. Otherwise upgrade the client.',
  ],
  UNKNOWN_TOPIC_OR_PARTITION: [
    'The topic or partition is unknown.',
    'Check the name and the number of the partition.',
  ],
  UNKNOWN_TOPIC_ID: TOPIC_GONE,
  INCONSISTENT_TOPIC_ID: TOPIC_GONE,
  LEADER_NOT_AVAILABLE: ['A partition stays without a leader.', CHECK_CLUSTER],
  NOT_LEADER_OR_FOLLOWER: [
    'The client keeps sending requests to a broker that does not lead the partition.',
    `Each broker needs its own address in advertised.listeners, not that of a load balancer. ${CHECK_CLUSTER}`,
  ],
  NOT_COORDINATOR: [
    'The client keeps sending requests to a broker that is not its coordinator.',
    `Each broker needs its own address in advertised.listeners, not that of a load balancer. ${CHECK_CLUSTER}`,
  ],
  COORDINATOR_NOT_AVAILABLE: ['No coordinator is available.', CHECK_CLUSTER],
  LISTENER_NOT_FOUND: [
    'The leader has no listener with the name of the one that the client uses.',
    'Define the listener on every broker.',
  ],
  MESSAGE_TOO_LARGE: [
    'A batch is larger than the topic allows.',
    'Raise max.message.bytes of the topic (see `pyralog topic alter --help`), or send smaller or compressed records.',
  ],
  RECORD_LIST_TOO_LARGE: [
    'A batch is larger than a segment of the topic.',
    'Raise segment.bytes of the topic, or lower batch.size.',
  ],
  OFFSET_METADATA_TOO_LARGE: [
    'The metadata of a committed offset is too long.',
    'Shorten it, or raise offset.metadata.max.bytes.',
  ],
  INVALID_TOPIC_EXCEPTION: [
    'The name of the topic is invalid.',
    'Use up to 249 ASCII letters, digits, periods, underscores and hyphens.',
  ],
  NOT_ENOUGH_REPLICAS: FEW_REPLICAS,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: FEW_REPLICAS,
  INVALID_REQUIRED_ACKS: ['The value of acks is invalid.', 'Set acks to all, 1 or 0.'],
  ILLEGAL_GENERATION: DROPPED,
  UNKNOWN_MEMBER_ID: DROPPED,
  FENCED_MEMBER_EPOCH: DROPPED,
  INCONSISTENT_GROUP_PROTOCOL: [
    'The client has no assignor or protocol in common with the members of the group.',
    `Give all members a common partition.assignment.strategy, or give different applications their own group.id. ${NEW_GROUP_CAUTION}`,
  ],
  UNSUPPORTED_ASSIGNOR: [
    'The broker does not have this assignor.',
    'Set group.remote.assignor to one of the group.consumer.assignors of the broker.',
  ],
  GROUP_ID_NOT_FOUND: [
    'The group has another type than the client expects.',
    `Give each application its own group.id: consumers, share consumers and Kafka Streams cannot use the same group. ${NEW_GROUP_CAUTION}`,
  ],
  INVALID_RECORD_STATE: [
    'The share consumer keeps acknowledging records whose locks have expired, so they are delivered again.',
    'Process records faster, lower max.poll.records, or raise share.record.lock.duration.ms of the group.',
  ],
  SHARE_SESSION_LIMIT_REACHED: [
    'The broker has no room for another share session.',
    'Run fewer share consumers, or raise group.share.max.share.sessions.',
  ],
  INVALID_GROUP_ID: ['The group id is empty or invalid.', 'Set group.id.'],
  INVALID_SESSION_TIMEOUT: [
    'The session timeout is outside the limits of the broker.',
    'Set session.timeout.ms (sessionTimeout in KafkaJS) within group.min.session.timeout.ms and group.max.session.timeout.ms, or change those.',
  ],
  GROUP_MAX_SIZE_REACHED: [
    'The group is full.',
    'Run fewer members, or raise group.max.size or group.consumer.max.size.',
  ],
  FENCED_INSTANCE_ID: [
    'Another consumer has joined with the same group.instance.id and has fenced this one.',
    'Give each running instance its own group.instance.id.',
  ],
  UNRELEASED_INSTANCE_ID: [
    'Another member still has this group.instance.id.',
    'Give each running instance its own group.instance.id, or wait for the session of the old one to end.',
  ],
  INVALID_REGULAR_EXPRESSION: ['The pattern of the subscription is invalid.', 'Use the syntax of RE2.'],
  NON_EMPTY_GROUP: ['The group still has members.', 'Stop its consumers first.'],
  GROUP_SUBSCRIBED_TO_TOPIC: ['The group still reads the topic.', 'Stop its consumers first.'],
  UNSTABLE_OFFSET_COMMIT: [
    'An open transaction holds offsets of the group, so the consumer cannot start.',
    `Let its producer end that transaction, which \`pyralog transaction list --state Ongoing\` finds. ${ABORT_CAUTION}`,
  ],
  TOPIC_AUTHORIZATION_FAILED: DENIED,
  GROUP_AUTHORIZATION_FAILED: DENIED,
  CLUSTER_AUTHORIZATION_FAILED: DENIED,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: DENIED,
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: DENIED,
  SECURITY_DISABLED: [
    'The broker has no authorizer.',
    `Set authorizer.class.name to ${STANDARD_AUTHORIZER}, and name your own principal in super.users. All other clients are then denied until ACLs allow them.`,
  ],
  UNSUPPORTED_SASL_MECHANISM: [
    'The SASL mechanism of the client is not enabled.',
    'Set sasl.mechanism to one of the sasl.enabled.mechanisms of the listener.',
  ],
  ILLEGAL_SASL_STATE: [
    'The client sent its SASL requests in the wrong order.',
    'Check its security.protocol and sasl.mechanism.',
  ],
  SASL_AUTHENTICATION_FAILED: [
    'The credentials were not accepted.',
    'Check the user name and password or the token, and that the user exists for this sasl.mechanism.',
  ],
  INVALID_TIMESTAMP: [
    'A timestamp is too far from the time of the broker.',
    'Send timestamps in milliseconds and check the clock, or raise message.timestamp.before.max.ms or message.timestamp.after.max.ms.',
  ],
  INVALID_RECORD: [
    'A record was rejected.',
    'Correct the record. A compacted topic needs a key in each, and schema validation needs a registered schema.',
  ],
  UNSUPPORTED_VERSION: [
    'The broker does not support this version or feature of the request.',
    'Upgrade the client or turn the feature off in it, and check as.version of the broker.',
  ],
  UNSUPPORTED_COMPRESSION_TYPE: [
    'The client is too old for the compression of these records.',
    'Upgrade the client, or use another compression.type than zstd.',
  ],
  INVALID_PARTITIONS: [
    'The number of partitions is invalid.',
    'Ask for at least 1 partition, and for more than an existing topic has. To have fewer, create a new topic.',
  ],
  INVALID_REPLICATION_FACTOR: [
    'The replication factor cannot be met.',
    'Lower the replication factor to the number of brokers, or use -1 for the default.',
  ],
  INVALID_REPLICA_ASSIGNMENT: [
    'The assignment of replicas is invalid.',
    'Name each existing broker at most once.',
  ],
  INVALID_CONFIG: ['A setting is invalid.', 'Correct its name or value.'],
  POLICY_VIOLATION: [
    'A limit or policy of the broker forbids the request.',
    'Change the request, or raise that limit.',
  ],
  TOPIC_DELETION_DISABLED: ['The broker does not delete topics.', 'Set delete.topic.enable=true.'],
  THROTTLING_QUOTA_EXCEEDED: [
    'The client has exceeded its quota for creating and deleting partitions.',
    'Raise controller_mutation_rate (see `pyralog quota set --help`).',
  ],
  OUT_OF_ORDER_SEQUENCE_NUMBER: [
    'Batches of an idempotent producer keep arriving with gaps in their sequence numbers.',
    'Keep max.in.flight.requests.per.connection at 5 or less, or 1 in KafkaJS, and restart the producer.',
  ],
  UNKNOWN_PRODUCER_ID: ['The broker no longer knows the id of the producer.', 'Create a new producer.'],
  TRANSACTION_ABORTABLE: [
    'The transactions of the producer keep failing.',
    'End each transaction within transaction.timeout.ms. The producer must abort a failed one, which discards its records, and send them again in the next.',
  ],
  PRODUCER_FENCED: FENCED,
  INVALID_PRODUCER_EPOCH: FENCED,
  INVALID_TXN_STATE: [
    'The producer wrote or committed outside an open transaction, or another producer with the same transactional.id has fenced it. KafkaJS also gets this error if it repeats a call that is partly stored, and must then abort.',
    'Begin a transaction before sending, and end it within transaction.timeout.ms. Give each running instance its own transactional.id.',
  ],
  INVALID_PRODUCER_ID_MAPPING: [
    'The transactional id has expired, or belongs to another producer.',
    'Create a new producer, and raise transactional.id.expiration.ms if it is idle for long.',
  ],
  INVALID_TRANSACTION_TIMEOUT: [
    'The transaction timeout is above the limit of the broker.',
    'Lower transaction.timeout.ms in the producer, or raise transaction.max.timeout.ms in the broker.',
  ],
  KAFKA_STORAGE_ERROR: [
    'The broker cannot read or write its disk.',
    'Run `pyralog explain --disk` and `pyralog health`.',
  ],
};

export function rowOf(errorCode: number): Readonly<Row> {
  const description = errorOf(errorCode)?.description ?? 'the error is unknown';
  return (
    ROWS[errorName(errorCode) as ErrorName] ?? [
      `${description[0]!.toUpperCase()}${description.slice(1)}.`,
      isTransient(errorCode) ? CHECK_CLUSTER : 'Correct the request.',
    ]
  );
}
