/** REST Proxy's error codes, and how the failures of the client and of schemas map to them. */

import { ConsumerStateError } from '../../client/consume/consumer-errors';
import { ReadLimitError } from '../../client/consume/reader';
import { AuthenticationError, BrokerConnectionError, ResponseError } from '../../client/errors';
import { RejectedRequestError } from '../../http/errors';
import { LimitError, PayloadError, SchemaError } from '../../schema/errors';
import { JsonSyntaxError } from '../../schema/json';
import { type Caller, principalText } from '../../security/principal';

/** The HTTP status is the first three digits. */
export const RestErrorCode = {
  BAD_REQUEST: 400,
  NOT_FOUND: 404,
  NOT_ACCEPTABLE: 406,
  TOO_LARGE: 413,
  UNSUPPORTED_MEDIA_TYPE: 415,
  INVALID_REQUEST: 422,
  TOO_MANY_REQUESTS: 429,
  UNAVAILABLE: 503,
  KAFKA_BAD_REQUEST: 40002,
  UNAUTHENTICATED: 40101,
  FORBIDDEN: 40301,
  TOPIC_NOT_FOUND: 40401,
  PARTITION_NOT_FOUND: 40402,
  INSTANCE_NOT_FOUND: 40403,
  UNKNOWN_TOPIC_OR_PARTITION: 40403,
  FORMAT_MISMATCH: 40601,
  UNDECODABLE_RECORD: 40801,
  INSTANCE_EXISTS: 40902,
  ILLEGAL_STATE: 40903,
  KEY_SCHEMA_MISSING: 42201,
  VALUE_SCHEMA_MISSING: 42202,
  INVALID_CONSUMER_CONFIG: 42204,
  INVALID_SCHEMA: 42205,
  INVALID_PAYLOAD: 42206,
  SERIALIZATION_FAILED: 42207,
  INVALID_BATCH: 42208,
  KAFKA_ERROR: 50002,
  KAFKA_RETRIABLE_ERROR: 50003,
} as const;

/** Messages quote the client's input. */
const MESSAGE_LENGTH_MAX = 1_000;

export class RestError extends Error {
  override readonly name = 'RestError';

  constructor(
    readonly errorCode: number,
    message: string,
    readonly status = Number(String(errorCode).slice(0, 3)),
  ) {
    super(message.length > MESSAGE_LENGTH_MAX ? `${message.slice(0, MESSAGE_LENGTH_MAX)}...` : message);
  }

  toJSON(): { readonly error_code: number; readonly message: string } {
    return { error_code: this.errorCode, message: this.message };
  }
}

export const badRequest = (message: string): RestError => new RestError(RestErrorCode.BAD_REQUEST, message);
export const notFound = (what: string): RestError =>
  new RestError(RestErrorCode.NOT_FOUND, `${what} does not exist`);

/** Rethrows what is not an expected failure. */
export function restErrorOf(error: unknown): RestError {
  if (error instanceof RestError) return error;
  const errorCode = errorCodeOf(error);
  if (errorCode === null) throw error;
  return new RestError(errorCode, (error as Error).message);
}

/** As `restErrorOf`, for a response: a missing permission names the principal that lacks it. */
export function restErrorFor({ principal }: Caller, error: unknown): RestError {
  const failure = restErrorOf(error);
  if (failure.errorCode !== RestErrorCode.FORBIDDEN) return failure;
  return new RestError(failure.errorCode, `${failure.message} (principal ${principalText(principal)})`);
}

function errorCodeOf(error: unknown): number | null {
  if (error instanceof ResponseError) {
    if (error.code.endsWith('AUTHORIZATION_FAILED')) return RestErrorCode.FORBIDDEN;
    if (error.code === 'UNKNOWN_TOPIC_OR_PARTITION') return RestErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (error.code === 'GROUP_ID_NOT_FOUND') return RestErrorCode.NOT_FOUND;
    if (error.code === 'UNKNOWN_SERVER_ERROR') return RestErrorCode.KAFKA_ERROR;
    return error.isRetriable ? RestErrorCode.KAFKA_RETRIABLE_ERROR : RestErrorCode.KAFKA_BAD_REQUEST;
  }
  if (error instanceof BrokerConnectionError)
    return error.code === 'UNSUPPORTED' ? RestErrorCode.KAFKA_ERROR : RestErrorCode.KAFKA_RETRIABLE_ERROR;
  if (error instanceof AuthenticationError) return RestErrorCode.UNAUTHENTICATED;
  if (error instanceof ConsumerStateError)
    return error.code === 'CLOSED' ? RestErrorCode.INSTANCE_NOT_FOUND : RestErrorCode.ILLEGAL_STATE;
  if (error instanceof ReadLimitError) return RestErrorCode.UNDECODABLE_RECORD;
  if (error instanceof RejectedRequestError) return error.status;
  if (error instanceof SchemaError) return RestErrorCode.INVALID_SCHEMA;
  const isInvalid =
    error instanceof JsonSyntaxError || error instanceof PayloadError || error instanceof LimitError;
  return isInvalid ? RestErrorCode.BAD_REQUEST : null;
}
