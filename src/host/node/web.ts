/** HTTP requests of the broker. Loaded on first use. */
import type { Web } from '../host';

const ANSWER_SIZE_BYTES_MAX = 4 * 1024 * 1024;

export const web: Web = {
  get(url, timeoutMs, done) {
    const { get } = url.startsWith('https:')
      ? (require('node:https') as typeof import('node:https'))
      : (require('node:http') as typeof import('node:http'));
    let isDone = false;
    const end = (error: Error | null, text: string | null): void => {
      if (isDone) return;
      isDone = true;
      done(error, text);
    };
    const request = get(url, { signal: AbortSignal.timeout(timeoutMs) }, (response) => {
      if (response.statusCode !== 200) {
        response.resume();
        end(new Error(`the answer has status ${response.statusCode}`), null);
        return;
      }
      const chunks: Buffer[] = [];
      let sizeBytes = 0;
      response.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        sizeBytes += chunk.length;
        if (sizeBytes > ANSWER_SIZE_BYTES_MAX)
          request.destroy(new Error(`the answer has more than ${ANSWER_SIZE_BYTES_MAX} bytes`));
      });
      response.on('end', () => end(null, Buffer.concat(chunks).toString()));
      response.on('error', (error) => end(error, null));
    });
    request.on('error', (error) => end(error, null));
  },
};
