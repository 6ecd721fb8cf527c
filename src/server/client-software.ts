import type { ApiVersionsRequest } from '../../protocol';
import type { ConnectionFacts } from '../telemetry/counters';
import type { StartedRequest } from './dispatch';

/** How a client names itself in ApiVersions (KIP-511). null: not at all, or in a way that was refused. */
export function softwareOf({ body, response }: StartedRequest): ConnectionFacts['software'] {
  const request = body as ApiVersionsRequest | null;
  const { errorCode } = response as { readonly errorCode: number };
  if (request === null || errorCode !== 0 || request.clientSoftwareName === '') return null;
  return { name: request.clientSoftwareName, version: request.clientSoftwareVersion };
}
