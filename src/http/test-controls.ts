/**
 * `POST /test/WORD` with its values as JSON, for tests in any language. Only a broker that was started for
 * tests has it.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';

export interface TestDoor {
  /** By default only programs of this machine are heard. */
  readonly isOpenToAll: boolean;
  /** Rejects with an error that has a `code` when the words are wrong. */
  say(word: string, values: unknown): Promise<unknown>;
}

/** Recordings are long. */
const BODY_SIZE_BYTES_MAX = 128 * 1024 * 1024;

const loopback = /^(?:::ffff:)?127\.|^::1$/;

export const isTestPath = (path: string): boolean => path.startsWith('/test/');

export async function answerTest(
  door: TestDoor | null,
  path: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const answer = (status: number, value: unknown): void => {
    response.writeHead(status, {
      'content-type': 'application/json; charset=utf-8',
      'cache-control': 'no-store',
    });
    response.end(`${JSON.stringify(value)}\n`);
  };
  const refuse = (status: number, error: string): void => answer(status, { error });
  if (door === null) return refuse(404, 'this broker was started without --test-controls');
  // A web page in a browser can send requests to this machine too. Browsers name the page; programs do not.
  if (request.headers.origin !== undefined) return refuse(403, 'web pages may not control the broker');
  if (!door.isOpenToAll && !loopback.test(request.socket.remoteAddress ?? ''))
    return refuse(403, 'only programs of this machine are heard; --test-controls all lets others in');
  if (request.method !== 'POST') return refuse(405, `${path} takes POST`);
  const body = await bodyOf(request);
  if (body === null) return refuse(413, `more than ${BODY_SIZE_BYTES_MAX} bytes`);
  let values: unknown;
  try {
    values = body.trim() === '' ? {} : JSON.parse(body);
  } catch (error) {
    return refuse(400, `the body is no JSON: ${(error as Error).message}`);
  }
  try {
    answer(200, await door.say(path.slice('/test/'.length), values));
  } catch (error) {
    const isExplained = (error as { code?: unknown }).code !== undefined;
    refuse(isExplained ? 400 : 500, isExplained ? (error as Error).message : String((error as Error).stack));
  }
}

/** null: it is too long. */
async function bodyOf(request: IncomingMessage): Promise<string | null> {
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of request) {
    sizeBytes += (chunk as Buffer).length;
    if (sizeBytes <= BODY_SIZE_BYTES_MAX) chunks.push(chunk as Buffer);
  }
  return sizeBytes > BODY_SIZE_BYTES_MAX ? null : Buffer.concat(chunks).toString();
}
