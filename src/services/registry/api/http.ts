/** The registry's API as values: a listener authenticates, reads the body on demand and sends the response. */
import type { ApiRequest, ApiResponse } from '../routing/messages';

export type { ApiRequest, ApiResponse };

/** A listener rejects larger bodies with status 413. */
export const BODY_SIZE_BYTES_MAX = 8 * 1024 * 1024;

/** Rejects only because of a bug: log the error and send status 500. */
export type ApiHandler = (request: ApiRequest) => Promise<ApiResponse>;

export const CONTENT_TYPE = 'application/vnd.schemaregistry.v1+json';

/** An error in Confluent's format. */
export const errorResponse = (errorCode: number, message: string): ApiResponse => ({
  status: Number(String(errorCode).slice(0, 3)),
  headers: { 'content-type': CONTENT_TYPE },
  body: [JSON.stringify({ error_code: errorCode, message })],
});
