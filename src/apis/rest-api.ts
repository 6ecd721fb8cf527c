/** The HTTP API of one broker. */
import type { RunningBroker } from '../broker/broker';
import type { Api } from '../http/api';
import { jsonResponse } from '../http/response';

/** @param _url  The URL of the port, once it is open. */
export async function openRest(_broker: RunningBroker, _url: () => string): Promise<Api<unknown>> {
  return {
    handle: () => jsonResponse(404, { error_code: 404, message: 'HTTP 404 Not Found' }),
    errorResponse: ({ status, message }) => jsonResponse(status, { error_code: status, message }),
  };
}
