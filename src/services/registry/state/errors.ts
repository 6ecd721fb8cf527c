/** Confluent's error codes. The HTTP status is the first three digits. */
export const RegistryErrorCode = {
  BAD_REQUEST: 400,
  NOT_FOUND: 404,
  METHOD_NOT_ALLOWED: 405,
  NOT_ACCEPTABLE: 406,
  BODY_TOO_LARGE: 413,
  UNSUPPORTED_MEDIA_TYPE: 415,
  INVALID_REQUEST: 422,
  UNAUTHENTICATED: 40101,
  FORBIDDEN: 40301,
  SUBJECT_NOT_FOUND: 40401,
  VERSION_NOT_FOUND: 40402,
  SCHEMA_NOT_FOUND: 40403,
  SUBJECT_SOFT_DELETED: 40404,
  SUBJECT_NOT_SOFT_DELETED: 40405,
  VERSION_SOFT_DELETED: 40406,
  VERSION_NOT_SOFT_DELETED: 40407,
  CONFIG_NOT_FOUND: 40408,
  MODE_NOT_FOUND: 40409,
  INCOMPATIBLE_SCHEMA: 40901,
  INVALID_SCHEMA: 42201,
  INVALID_VERSION: 42202,
  INVALID_COMPATIBILITY_LEVEL: 42203,
  INVALID_MODE: 42204,
  OPERATION_NOT_PERMITTED: 42205,
  REFERENCE_EXISTS: 42206,
  ID_DOES_NOT_MATCH: 42207,
  INVALID_SUBJECT: 42208,
  SCHEMA_TOO_LARGE: 42209,
  INVALID_RULE_SET: 42210,
  CONTEXT_NOT_EMPTY: 42211,
  STORE_ERROR: 50001,
  TIMEOUT: 50002,
  FORWARDING_FAILED: 50003,
  NO_LEADER: 50004,
} as const;

export class RegistryError extends Error {
  override readonly name = 'RegistryError';

  constructor(
    readonly errorCode: number,
    message: string,
  ) {
    super(message);
  }

  get status(): number {
    return Number(String(this.errorCode).slice(0, 3));
  }
}

export const subjectNotFound = (subject: string): RegistryError =>
  new RegistryError(RegistryErrorCode.SUBJECT_NOT_FOUND, `Subject '${subject}' not found.`);

export const versionNotFound = (version: number): RegistryError =>
  new RegistryError(RegistryErrorCode.VERSION_NOT_FOUND, `Version ${version} not found.`);

export const schemaNotFound = (id?: number | string): RegistryError =>
  new RegistryError(
    RegistryErrorCode.SCHEMA_NOT_FOUND,
    id === undefined ? 'Schema not found' : `Schema ${id} not found`,
  );

export const invalidSchema = (reason: string): RegistryError =>
  new RegistryError(RegistryErrorCode.INVALID_SCHEMA, `Invalid schema: ${reason}`);

export const notPermitted = (message: string): RegistryError =>
  new RegistryError(RegistryErrorCode.OPERATION_NOT_PERMITTED, message);
