/** The errors of test commands. */

/** A test command that cannot be executed. */
export class TestControlError extends Error {
  override readonly name = 'TestControlError';
  readonly code = 'TEST_CONTROL';
}

/** A wait ended before its condition held. The message has the last state that was seen. */
export class WaitTimeoutError extends Error {
  override readonly name = 'WaitTimeoutError';
  readonly code = 'WAIT_TIMEOUT';
}
