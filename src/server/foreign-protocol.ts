import type { FrameSizeError } from '../../protocol';
import type { Closure } from '../telemetry/causes';

/**
 * Names the protocol of a client that does not speak Kafka's: its first four bytes were read as a frame size.
 */
export function describeInvalidFrame(error: FrameSizeError): Closure {
  const first = Buffer.alloc(4);
  first.writeInt32BE(error.sizeBytes);
  if (first[0] === 0x16 && first[1] === 0x03)
    return { code: 'tls-not-expected', reason: 'a TLS hello on a PLAINTEXT listener' };
  if (/^(GET |POST|PUT |HEAD|OPTI|DELE|PRI )/.test(first.toString('latin1')))
    return { code: 'http-not-expected', reason: 'an HTTP request on a Kafka listener' };
  return { code: 'request-too-large', reason: error.message };
}
