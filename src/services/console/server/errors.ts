/** The errors of the console's API. */
import { ConnectError } from '../../../client/cdc/connect-api';
import { BrokerConnectionError, ResponseError } from '../../../client/errors';
import { WrongTopicError } from '../../../client/produce/doubts';
import { RejectedRequestError } from '../../../http/errors';
import { CopyError } from '../../../migration/common/errors';
import { LimitError, PayloadError, SchemaError } from '../../../schema/errors';
import { JsonSyntaxError } from '../../../schema/json';
import { RegistryError } from '../../registry/state/errors';
import type { Failure } from './common-api';

type Code = Failure['error']['code'];

export const statuses: Readonly<Record<Code, number>> = {
  invalid: 400,
  'login-required': 401,
  forbidden: 403,
  'read-only': 403,
  'not-found': 404,
  conflict: 409,
  busy: 429,
  unavailable: 503,
  internal: 500,
};

export class ConsoleError extends Error {
  override readonly name = 'ConsoleError';

  constructor(
    readonly code: Code,
    message: string,
  ) {
    super(message);
  }
}

export const invalid = (message: string): ConsoleError => new ConsoleError('invalid', message);

/** null for an unexpected error. */
export function codeOf(error: unknown): Code | null {
  if (error instanceof ConsoleError || error instanceof ConnectError) return error.code;
  if (error instanceof BrokerConnectionError) return 'unavailable';
  if (error instanceof ResponseError) {
    if (error.code.endsWith('AUTHORIZATION_FAILED')) return 'forbidden';
    if (/^UNKNOWN_TOPIC|NOT_FOUND$/.test(error.code)) return 'not-found';
    if (/ALREADY_EXISTS$|^NON_EMPTY_GROUP$|^UNKNOWN_MEMBER_ID$/.test(error.code)) return 'conflict';
    return error.isRetriable ? 'unavailable' : 'invalid';
  }
  if (error instanceof CopyError) return 'not-found';
  if (error instanceof RegistryError)
    return error.errorCode >= 50_000 ? 'unavailable' : error.errorCode === 40_301 ? 'forbidden' : 'invalid';
  if (error instanceof RejectedRequestError) return error.status === 503 ? 'busy' : 'invalid';
  const ofInput = [PayloadError, SchemaError, LimitError, JsonSyntaxError, WrongTopicError];
  return ofInput.some((type) => error instanceof type) ? 'invalid' : null;
}

/** For `catch`: an expected error leaves a part of a view unknown. */
export function unlessExpected(error: unknown): null {
  if (codeOf(error) === null) throw error;
  return null;
}

/** For `catch`, before a change is sent. The page takes `unavailable` to mean that the change may have been made. */
export function failUnchanged(error: unknown, sentence = 'Nothing was changed.'): never {
  if (codeOf(error) !== 'unavailable') throw error;
  throw new ConsoleError('busy', `${(error as Error).message}. ${sentence}`);
}
