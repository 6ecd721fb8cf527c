import type { ApiVersionsRequest } from '../../protocol';
import type { ConnectionDetails } from '../telemetry/counters';
import type { StartedRequest } from './dispatch';

const LENGTH_MAX = 128;

/** Copied, because a slice would keep the whole string in memory. Valid names are ASCII. */
const shortened = (text: string): string =>
  text.length <= LENGTH_MAX ? text : Buffer.from(text.slice(0, LENGTH_MAX)).toString();

/** The client software name and version from ApiVersions (KIP-511); null if absent or rejected. */
export function softwareOf({ body, response }: StartedRequest): ConnectionDetails['software'] {
  const request = body as ApiVersionsRequest | null;
  const { errorCode } = response as { readonly errorCode: number };
  if (request === null || errorCode !== 0 || request.clientSoftwareName === '') return null;
  return { name: shortened(request.clientSoftwareName), version: shortened(request.clientSoftwareVersion) };
}
