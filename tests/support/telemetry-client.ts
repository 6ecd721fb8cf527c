/** A client that reports metrics of itself to a simulated broker. */
import {
  AlterConfigsRequest,
  AlterConfigsResponse,
  errorName,
  GetTelemetrySubscriptionsRequest,
  GetTelemetrySubscriptionsResponse,
  PushTelemetryRequest,
  PushTelemetryResponse,
  zeroUuid,
} from '../../protocol';
import { ResourceType } from '../../src/config/config-entry';
import type { SimulatedBroker } from './simulated-broker';

export async function subscribe(
  broker: SimulatedBroker,
  name: string,
  settings: Readonly<Record<string, string>>,
): Promise<void> {
  const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
  const resources = [{ resourceType: ResourceType.clientMetrics, resourceName: name, configs }];
  const body = { resources, validateOnly: false };
  const response = await broker.request(AlterConfigsRequest, AlterConfigsResponse, 2, body);
  expect(response.responses[0]!.errorCode).toBe(0);
}

export const request = (broker: SimulatedBroker, clientInstanceId = zeroUuid) =>
  broker.request(GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse, 0, {
    clientInstanceId,
  });

export async function push(
  broker: SimulatedBroker,
  body: Partial<PushTelemetryRequest> & { readonly clientInstanceId: string },
): Promise<string> {
  const rest = { subscriptionId: 0, terminating: false, compressionType: 0, metrics: Buffer.alloc(0) };
  const response = await broker.request(PushTelemetryRequest, PushTelemetryResponse, 0, { ...rest, ...body });
  return errorName(response.errorCode);
}
