/** New and deleted partitions count towards the quotas of clients (KIP-599). */
import { ErrorCode } from '../../../protocol';
import type { MutationOrigin } from '../../quotas/client-quotas';
import type { Result } from '../types';
import type { ControllerContext } from './state';

export interface Charged {
  readonly problem: Result | null;
  /** Included in the result, on success and on error. */
  readonly wait: Pick<Result, 'throttleTimeMs'>;
}

/** Must be called last, so that a change rejected for another reason is not charged. */
export function charged(
  { charge }: Pick<ControllerContext, 'charge'>,
  origin: MutationOrigin | undefined,
  partitionCount: number,
): Charged {
  const { isRefused, waitMs } = charge(origin, partitionCount);
  return {
    problem: isRefused ? { errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED, errorMessage: null } : null,
    wait: waitMs > 0 ? { throttleTimeMs: waitMs } : {},
  };
}
