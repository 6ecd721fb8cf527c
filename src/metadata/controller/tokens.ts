/**
 * Controller operation on delegation tokens (KIP-48), as created or changed by the broker that received the
 * request.
 */
import { ErrorCode } from '../../../protocol';
import type { AlteredTokens, Result } from '../types';
import type { ControllerOutcome, ControllerState } from './state';

export function alterTokens(
  { image }: Pick<ControllerState, 'image'>,
  { changed, created, removed }: AlteredTokens,
): ControllerOutcome<Result> {
  // The token may have been removed since that broker checked.
  const isGone = changed.some(({ id }) => !image.tokens.has(id));
  if (isGone)
    return {
      records: [],
      response: { errorCode: ErrorCode.DELEGATION_TOKEN_NOT_FOUND, errorMessage: null },
    };
  return {
    records: [
      ...[...created, ...changed].map((token) => ({ kind: 'token', token }) as const),
      ...removed.filter((id) => image.tokens.has(id)).map((id) => ({ kind: 'remove-token', id }) as const),
    ],
    response: { errorCode: ErrorCode.NONE, errorMessage: null },
  };
}
