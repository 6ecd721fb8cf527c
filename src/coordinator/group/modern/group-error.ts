import type { ErrorCode } from '../../../../protocol';

/** The error for a member's rejected request. */
export class GroupError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;

  constructor(errorCode: ErrorCode, errorMessage: string) {
    this.errorCode = errorCode;
    this.errorMessage = errorMessage;
  }
}
