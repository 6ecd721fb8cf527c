/** The codes of problems and notes. docs/reference/problems.md is generated from them. */
import { ErrorCode } from '../../../protocol';
import type { BrokerConfig } from '../../config/broker-config';
import { listElements } from '../../config/keys';
import { visibleName } from '../../text/printable';
import { nearest } from '../../text/suggest';

/** The code of a problem that an error response has caused. */
export const codeOfError = (name: string): string => name.toLowerCase().replaceAll('_', '-');

/** All other codes with their meanings, by the heading of their section. */
export const OWN_CODES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'A connector does not deliver': {
    'connector-degraded': 'A connector runs, but its data may not arrive.',
    'connector-misses-tables': 'A source has never written a change of a table that it should capture.',
    'connector-paused': 'A user has paused or stopped a connector.',
    'connector-stopped': 'A connector or one of its tasks has failed, or no worker runs it.',
    'connector-topic-differs': 'A topic lacks the settings that its source connector asks for.',
    'duplicate-server-id': 'Connectors of one MySQL or MariaDB server have the same database.server.id.',
    'duplicate-slot': 'Connectors of one PostgreSQL server have the same slot.name.',
    'schema-history-at-risk':
      "The topic of Debezium's schema history is compacted, or limited in time or size.",
    'schema-history-lost': "Debezium's schema history is missing or incomplete.",
  },
  'A broker or a partition is at fault': {
    'broker-unavailable': 'A broker is down or unfit.',
    'disk-nearly-full': "Less than 5% of a broker's disk is free.",
    'limit-nearly-reached':
      'A broker has nearly reached a limit on memory, or has reached one on connections.',
    'partition-at-risk': 'A partition takes writes, but fewer failures than intended would stop them.',
    'partition-unavailable': 'A partition has no leader, or takes no writes for another reason.',
    'retention-kept': 'A broker keeps more than the default, although its configuration does not say so.',
    'size-cap-reached': 'log.total.retention.bytes has deleted records of a topic with unlimited retention.',
    'slow-broker': "A broker's disk or CPU limit slows clients down.",
  },
  'Records do not arrive': {
    'different-subscriptions': 'The members of a group subscribe to different topics.',
    'empty-similar-topic': 'A consumer waits on an empty topic, while one with a similar name has records.',
    'expired-on-arrival': 'Records have timestamps so old that retention deletes them at once.',
    'frequent-rebalances': 'A group keeps rebalancing.',
    'group-behind': 'A group with members has not read a record that is more than an hour old.',
    'group-stopped':
      'All members have left a group in the last day, and records wait for it. It is a problem if more arrive.',
    'group-timed-out': 'The last member of a group has timed out, and records wait for it.',
    'idle-members': 'A group has more members than partitions.',
    'member-delays-rebalance': 'A rebalance waits for a connected member that has not joined it.',
    'member-disconnected': 'A group waits for a member that has disconnected without leaving.',
    'member-timed-out': 'A group has dropped a consumer that was still running.',
    'never-commits': 'A group has records to read, but has never committed an offset.',
    'no-progress': 'Records wait for a group that stands still, and the broker does not know why.',
    'no-subscribed-topic': 'No existing topic matches the subscription of a group.',
    'open-transaction': 'An open transaction holds up consumers with isolation.level=read_committed.',
    'poll-interval-exceeded': 'A consumer has left its group because the application did not poll in time.',
    'producer-without-gateway':
      'A KafkaJS producer is listed in kafkajs.direct.client.ids, so it can lose records.',
    'repeated-fetch': 'A consumer fetches the same offset again and again.',
    'started-at-end': 'A consumer began at the end of a topic, and does not receive its earlier records.',
    'unassigned-partition': 'Records wait in a partition that no member of the group was assigned.',
    'unread-records-deleted': 'Records were deleted before a group had read them.',
  },
  'A client cannot connect': {
    'advertised-address-unreachable': 'A client gets metadata, but never arrives at the advertised address.',
    'authentication-timed-out': 'A client did not authenticate in time.',
    'broker-certificate-rejected': "A client has rejected the broker's certificate.",
    'client-certificate-rejected': 'The certificate of a client is missing or not accepted.',
    'connection-closed': 'The broker has closed a connection for a reason that has no code of its own.',
    'controller-listener': 'A client uses a listener for controllers.',
    'http-login-failed': 'An HTTP port has rejected credentials in the last five minutes.',
    'http-not-expected': 'A client speaks HTTP on a port for Kafka clients.',
    'request-too-large': 'A request exceeds socket.request.max.bytes, or is not a Kafka request.',
    'sasl-not-expected': 'A client uses SASL on a listener without it.',
    'sasl-required': 'A client does not authenticate on a listener with SASL.',
    'sasl-session-expired': 'A client did not authenticate again in time.',
    'tls-handshake-abandoned': 'A client keeps disconnecting during the TLS handshake.',
    'tls-handshake-failed': 'The TLS handshake has failed for another reason.',
    'tls-not-expected': 'A client speaks TLS on a listener without it.',
    'tls-required': 'A client does not speak TLS on a listener that requires it.',
    'too-many-connections': 'A limit on connections is reached.',
    'wrong-advertised-address':
      'The advertised address fails from where the command runs. This code cannot be silenced.',
  },
  'A request does not get through': {
    'commit-without-membership': 'A client commits offsets for a group with members, without being one.',
    'registry-request-failed': 'The schema registry has responded with an error.',
    'rest-request-failed': 'The HTTP API has responded with an error.',
    'schema-rejected': 'The registry has rejected an invalid or incompatible schema.',
    throttled: 'A client exceeds its quota.',
    'transaction-timed-out': 'The broker has aborted a transaction that was open for too long.',
    'waiting-for-partition': 'A client seems to wait for a partition that does not exist.',
  },
};

export const knownCodes = (): string[] => [
  ...Object.values(OWN_CODES).flatMap(Object.keys),
  ...Object.keys(ErrorCode).map(codeOfError),
];

export const silencedCodes = (config: Pick<BrokerConfig, 'value'>): string[] =>
  listElements(config.value('explain.silenced.codes') ?? '');

/** An unknown code is not refused, because a broker of a later release may have it. */
export function unknownCodeWarnings(silenced: string): string[] {
  const codes = listElements(silenced);
  const known = codes.length === 0 ? [] : knownCodes();
  return codes
    .filter((code) => !known.includes(code))
    .map((code) => {
      const meant = nearest(code, known);
      return `explain.silenced.codes: ${visibleName(code)} silences nothing, because no problem has that code.${meant === null ? '' : ` Did you mean ${meant}?`}`;
    });
}
