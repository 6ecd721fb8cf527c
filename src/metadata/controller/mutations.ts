/** New and deleted partitions count towards the quotas of clients (KIP-599). */
import { ErrorCode } from '../../../protocol';
import type { MutationOrigin } from '../../quotas/client-quotas';
import type { Result } from '../types';
import type { ControllerContext } from './state';

export interface Charged {
  readonly problem: Result | null;
  /** Part of the result, whatever it is. */
  readonly wait: Pick<Result, 'throttleTimeMs'>;
}

/** To be called last: a change that is refused for another reason costs nothing. */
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
