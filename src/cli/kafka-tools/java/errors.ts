/** Errors as Kafka's Java clients report them, because scripts match these class names and messages. */
import { ErrorCode, errorName } from '../../../../protocol';
import { AuthenticationError, BrokerConnectionError, ResponseError } from '../../../client/errors';

/** Exceptions whose names cannot be derived from the error name. */
const names: Readonly<Record<number, string>> = {
  [ErrorCode.UNKNOWN_SERVER_ERROR]: 'UnknownServerException',
  [ErrorCode.CORRUPT_MESSAGE]: 'CorruptRecordException',
  [ErrorCode.REQUEST_TIMED_OUT]: 'TimeoutException',
  [ErrorCode.MESSAGE_TOO_LARGE]: 'RecordTooLargeException',
  [ErrorCode.INVALID_TOPIC_EXCEPTION]: 'InvalidTopicException',
  [ErrorCode.RECORD_LIST_TOO_LARGE]: 'RecordBatchTooLargeException',
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED]: 'TopicAuthorizationException',
  [ErrorCode.GROUP_AUTHORIZATION_FAILED]: 'GroupAuthorizationException',
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED]: 'ClusterAuthorizationException',
  [ErrorCode.TOPIC_ALREADY_EXISTS]: 'TopicExistsException',
  [ErrorCode.INVALID_CONFIG]: 'InvalidConfigurationException',
  [ErrorCode.KAFKA_STORAGE_ERROR]: 'KafkaStorageException',
  [ErrorCode.SASL_AUTHENTICATION_FAILED]: 'SaslAuthenticationException',
  [ErrorCode.NON_EMPTY_GROUP]: 'GroupNotEmptyException',
  [ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED]: 'TransactionalIdAuthorizationException',
  [ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED]: 'DelegationTokenDisabledException',
  [ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED]: 'UnsupportedByAuthenticationException',
  [ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED]: 'DelegationTokenAuthorizationException',
};

/** The Java clients' default messages, used when a broker sends only the error code. */
const sentences: Readonly<Record<number, string>> = {
  [ErrorCode.UNKNOWN_SERVER_ERROR]: 'The server experienced an unexpected error when processing the request.',
  [ErrorCode.OFFSET_OUT_OF_RANGE]:
    'The requested offset is not within the range of offsets maintained by the server.',
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]: 'This server does not host this topic-partition.',
  [ErrorCode.LEADER_NOT_AVAILABLE]:
    'There is no leader for this topic-partition as we are in the middle of a leadership election.',
  [ErrorCode.REQUEST_TIMED_OUT]: 'The request timed out.',
  [ErrorCode.COORDINATOR_NOT_AVAILABLE]: 'The coordinator is not available.',
  [ErrorCode.INVALID_GROUP_ID]: 'The configured groupId is invalid.',
  [ErrorCode.UNKNOWN_MEMBER_ID]: 'The coordinator is not aware of this member.',
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED]: 'Topic authorization failed.',
  [ErrorCode.GROUP_AUTHORIZATION_FAILED]: 'Group authorization failed.',
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED]: 'Cluster authorization failed.',
  [ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED]: 'Transactional Id authorization failed.',
  [ErrorCode.LOG_DIR_NOT_FOUND]: 'The user-specified log directory is not found in the broker config.',
  [ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED]: 'Delegation Token feature is not enabled.',
  [ErrorCode.DELEGATION_TOKEN_NOT_FOUND]: 'Delegation Token is not found on server.',
  [ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH]: 'Specified Principal is not valid Owner/Renewer.',
  [ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED]:
    'Delegation Token requests are not allowed on PLAINTEXT/1-way SSL channels and on delegation token authenticated channels.',
  [ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED]: 'Delegation Token authorization failed.',
  [ErrorCode.DELEGATION_TOKEN_EXPIRED]: 'Delegation Token is expired.',
  [ErrorCode.NON_EMPTY_GROUP]: 'The group is not empty.',
  [ErrorCode.GROUP_ID_NOT_FOUND]: 'The group id does not exist.',
  [ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC]:
    'Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.',
};

/** A client-side Java exception with a class and a message. No broker sends it. */
export class JavaError extends Error {
  override readonly name = 'JavaError';

  constructor(
    readonly exception: string,
    message: string,
    override readonly cause: unknown = null,
  ) {
    super(message);
  }
}

/** An error that Kafka's tools print as its message alone. */
export class TerseError extends Error {
  override readonly name = 'TerseError';
}

export const illegal = (message: string): JavaError =>
  new JavaError('java.lang.IllegalArgumentException', message);

/** The message without the class. */
export function sentenceOf(error: unknown): string {
  if (error instanceof ResponseError) return error.words ?? sentences[error.errorCode] ?? error.message;
  if (error instanceof AuthenticationError)
    return error.code === 'TLS' ? 'SSL handshake failed' : error.words;
  return error instanceof Error ? error.message : String(error);
}

/** The fully qualified class name. */
export function exceptionOf(error: unknown): string {
  if (error instanceof JavaError) return error.exception;
  if (error instanceof ResponseError) {
    const own = errorName(error.errorCode)
      .split('_')
      .map((word) => word.slice(0, 1) + word.slice(1).toLowerCase())
      .join('');
    return `org.apache.kafka.common.errors.${names[error.errorCode] ?? `${own}Exception`}`;
  }
  if (error instanceof AuthenticationError)
    return `org.apache.kafka.common.errors.${error.code === 'TLS' ? 'Ssl' : 'Sasl'}AuthenticationException`;
  if (error instanceof BrokerConnectionError) return 'org.apache.kafka.common.errors.TimeoutException';
  return 'java.lang.IllegalArgumentException';
}

/** An error wrapped by a Java future: its message begins with the class of the cause. */
export const wrapped = (error: unknown): JavaError =>
  new JavaError('java.util.concurrent.ExecutionException', exceptionText(error));

/** `class: message`, as Java prints an exception. */
export const exceptionText = (error: unknown): string => `${exceptionOf(error)}: ${sentenceOf(error)}`;

/** An error and its causes as Java prints them, without stack frames. */
export function traceText(error: unknown): string {
  const cause = causeOf(error);
  return `${exceptionText(error)}\n${cause === null ? '' : `Caused by: ${traceText(cause)}`}`;
}

function causeOf(error: unknown): unknown {
  if (error instanceof AuthenticationError && error.code === 'TLS')
    return new JavaError('javax.net.ssl.SSLHandshakeException', error.words);
  return error instanceof JavaError ? error.cause : null;
}
