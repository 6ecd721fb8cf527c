/** Identifies the client of a telemetry request and the metrics requested from it. */

import { ResourceType } from '../config/config-entry';
import type { ReportingClient, Wanted } from '../telemetry/client-metrics/client-metrics';
import { wantedOf } from '../telemetry/client-metrics/subscriptions';
import { compileJavaPattern, matchesCheaply } from '../text/regex/re2';
import type { RequestContext } from './handler';

export function reportingClient(
  instanceId: string,
  { broker, connection, header }: RequestContext,
): ReportingClient {
  const facts = [...broker.counters.connections].find(({ info }) => info === connection);
  return {
    instanceId,
    connectionId: connection.id,
    properties: new Map([
      ['client_instance_id', instanceId],
      ['client_id', header.clientId ?? ''],
      ['client_software_name', facts?.software?.name ?? ''],
      ['client_software_version', facts?.software?.version ?? ''],
      ['client_source_address', connection.remoteAddress],
      ['client_source_port', String(connection.remotePort)],
    ]),
  };
}

export function wantedFrom({ properties }: ReportingClient, { broker }: RequestContext): Wanted {
  const subscriptions = [...broker.metadata.image.resources.values()]
    .filter(({ type }) => type === ResourceType.clientMetrics)
    .map(({ configs }) => configs);
  return wantedOf(subscriptions, properties, (expression, text) => {
    // An empty pattern matches every client.
    if (expression === '') return true;
    const pattern = compileJavaPattern(expression);
    return typeof pattern !== 'string' && matchesCheaply(pattern, text);
  });
}
