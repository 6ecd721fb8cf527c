/** A schema that is not valid in its format. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError';
  readonly code = 'INVALID_SCHEMA';
}

/** Bytes or JSON that do not match their schema. The message names the field. */
export class PayloadError extends Error {
  override readonly name = 'PayloadError';
  readonly code = 'INVALID_PAYLOAD';
}

/** Input that is too large, too deep or too costly. The message names the limit. */
export class LimitError extends Error {
  override readonly name = 'LimitError';
  readonly code = 'LIMIT_EXCEEDED';

  /** @param limit  Only work that exceeded `budget` can succeed when it runs again with a larger one. */
  constructor(
    readonly limit: 'budget' | 'depth' | 'size',
    message: string,
  ) {
    super(message);
  }
}
