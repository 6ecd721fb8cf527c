/** `kafka-broker-api-versions`: the APIs that each broker supports. Often used as a liveness check. */

import { type Api, ApiVersionsRequest, ApiVersionsResponse, apis } from '../../../protocol';
import type { Cluster } from '../../client/cluster';
import { BrokerConnectionError } from '../../client/errors';
import { JavaError, sentenceOf, traceText } from './java/errors';
import { adminSettings } from './shell/client-settings';
import { clusterOf, durationOf } from './shell/connect';
import { type ParsedOptions, require, text } from './shell/options';
import type { Terminal } from './shell/terminal';
import type { Tool } from './shell/tool';

const options = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'command-config': text('file', 'A properties file with client settings'),
} as const;

export const brokerApiVersionsTool: Tool = {
  about: 'This tool helps to retrieve broker version information.',
  options,
  run: async (parsed: ParsedOptions<keyof typeof options>, terminal) => {
    require(parsed, 'bootstrap-server');
    let cluster: Cluster | null = null;
    try {
      const settings = await adminSettings(parsed, terminal, ['request.timeout.ms']);
      cluster = await clusterOf({
        servers: parsed.text('bootstrap-server')!,
        settings,
        clientId: 'admin-1',
        timeoutMs: durationOf(settings, 'request.timeout.ms', 5_000),
      });
      await printApiVersions(cluster, terminal);
      return 0;
    } catch (error) {
      const own =
        error instanceof BrokerConnectionError ? failedRequest(parsed.text('bootstrap-server')!) : error;
      terminal.tell(`${sentenceOf(own)}\n${traceText(own)}`);
      return 1;
    } finally {
      await cluster?.close();
    }
  },
};

const failedRequest = (servers: string): JavaError =>
  new JavaError(
    'java.lang.RuntimeException',
    `Request METADATA failed on brokers [${servers} (id: -1 rack: null isFenced: false)]`,
  );

const exchange = { request: ApiVersionsRequest, response: ApiVersionsResponse };

export async function printApiVersions(cluster: Cluster, terminal: Terminal): Promise<void> {
  const { brokers } = await cluster.describe([]);
  for (const { host, id, port, rack } of brokers) {
    const node = `${host}:${port} (id: ${id} rack: ${rack} isFenced: false)`;
    try {
      const connection = await cluster.broker(id);
      const { apiKeys } = await connection.send(exchange, {
        clientSoftwareName: 'pyralog',
        clientSoftwareVersion: '1',
      });
      await terminal.print(`${node} -> ${served(apiKeys)}\n`);
    } catch (error) {
      await terminal.print(`${node} -> ERROR: ${sentenceOf(error)}\n`);
    }
  }
}

interface Range {
  readonly apiKey: number;
  readonly minVersion: number;
  readonly maxVersion: number;
}

/** All APIs by key, with the newest version that both sides know. */
function served(ranges: readonly Range[]): string {
  const known = new Map(apis.map((api) => [api.key, api]));
  const lines = new Map(apis.map(({ key, name }) => [key, `${name}(${key}): UNSUPPORTED`]));
  for (const range of ranges) {
    const { apiKey, maxVersion, minVersion } = range;
    const api = known.get(apiKey);
    const versions = minVersion === maxVersion ? `${minVersion}` : `${minVersion} to ${maxVersion}`;
    const usable = api === undefined ? '' : ` [${usableVersion(api, range)}]`;
    lines.set(apiKey, `${api?.name ?? 'UNKNOWN'}(${apiKey}): ${versions}${usable}`);
  }
  const sorted = [...lines].sort(([left], [right]) => left - right).map(([, line]) => line);
  return `(\n\t${sorted.join(',\n\t')}\n)`;
}

function usableVersion({ served: [first, last] }: Api, { maxVersion, minVersion }: Range): string {
  if (last < minVersion) return 'unusable: node too new';
  if (maxVersion < first) return 'unusable: node too old';
  return `usable: ${Math.min(last, maxVersion)}`;
}
