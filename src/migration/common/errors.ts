/** A clone or mirror cannot continue. The message names the cause. */
export class CopyError extends Error {
  override readonly name = 'CopyError';
  readonly code = 'COPY';
}
