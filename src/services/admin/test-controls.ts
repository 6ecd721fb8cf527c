/** `POST /test/COMMAND` with JSON arguments, for tests in any language. Needs --test-controls. */
import { type HttpResponse, jsonError, jsonResponse } from '../../http/response';

export interface TestEndpoint {
  /** By default only clients on the loopback interface are accepted. */
  readonly isOpenToAll: boolean;
  /** Rejects with an error that has a `code` if the command or its arguments are invalid. */
  run(command: string, args: unknown): Promise<unknown>;
}

export async function runTestCommand(
  endpoint: TestEndpoint,
  command: string,
  body: Buffer,
): Promise<HttpResponse> {
  const text = body.toString();
  let args: unknown;
  try {
    args = text.trim() === '' ? {} : JSON.parse(text);
  } catch (error) {
    return jsonError({
      status: 400,
      message: `the request body is not valid JSON: ${(error as Error).message}`,
    });
  }
  try {
    return jsonResponse(200, await endpoint.run(command, args));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return jsonError({ status: 400, message });
  }
}
