import type { ErrorCode } from '../../protocol';

/** An expected error, which is returned instead of thrown. */
export interface ApiError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
}

export const refused = (errorCode: ErrorCode, errorMessage: string): ApiError => ({
  errorCode,
  errorMessage: clipped(errorMessage),
});

const MESSAGE_LENGTH_MAX = 2000;

/** A message may quote what a client sent, which can have the maximum length of a string in the protocol. */
export function clipped(message: string): string {
  return message.length <= MESSAGE_LENGTH_MAX ? message : `${message.slice(0, MESSAGE_LENGTH_MAX)}...`;
}
