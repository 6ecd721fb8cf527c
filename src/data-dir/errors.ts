/** A backup or a recovery cannot be made; the message says why. */
export class RescueError extends Error {
  override readonly name = 'RescueError';
  readonly code = 'RESCUE';
}
