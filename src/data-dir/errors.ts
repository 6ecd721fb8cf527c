/** A backup or a recovery is not possible; the message says why. */
export class RescueError extends Error {
  override readonly name = 'RescueError';
  readonly code = 'RESCUE';
}
