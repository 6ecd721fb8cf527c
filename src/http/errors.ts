/** The request is too large (413), too slow (408) or incomplete (400), or the server has no room for it now (503). */
export class RejectedRequestError extends Error {
  override readonly name = 'RejectedRequestError';

  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}
