/** Handlers for health checks, metrics and the version. */

import type { RunningBroker } from '../../broker/broker';
import { type HttpResponse, JSON_CONTENT_TYPE, textResponse, uncachedResponse } from '../../http/response';
import { version } from '../../version';
import { availabilityFamilies } from './metrics/availability-metrics';
import { bottleneckFamilies } from './metrics/bottleneck-metrics';
import { brokerFamilies } from './metrics/broker-metrics';
import { certificateFamilies } from './metrics/certificate-metrics';
import { clientMetricFamilies } from './metrics/client-metrics';
import { connectFamilies } from './metrics/connect-metrics';
import type { ConnectWatch } from './metrics/connect-watch';
import { connectionFamilies } from './metrics/connection-metrics';
import { eventFamilies } from './metrics/event-metrics';
import { EXPOSITION_CONTENT_TYPE, expositionOf, type Family } from './metrics/exposition';
import { groupFamilies } from './metrics/group-metrics';
import { linkFamilies } from './metrics/link-metrics';
import { linuxFamilies } from './metrics/linux-metrics';
import { memoryFamilies } from './metrics/memory-metrics';
import { metadataLogFamilies } from './metrics/metadata-log-metrics';
import { mirrorFamilies } from './metrics/mirror-metrics';
import type { ProcessWatch } from './metrics/process-metrics';
import { quotaFamilies } from './metrics/quota-metrics';
import { registryFamilies } from './metrics/registry-metrics';
import { replicaFamilies } from './metrics/replica-metrics';
import { requestFamilies } from './metrics/request-metrics';
import { strayFamilies } from './metrics/stray-metrics';
import { Survey } from './metrics/survey';
import { topicFamilies } from './metrics/topic-metrics';
import { trafficFamilies } from './metrics/traffic-metrics';
import { transactionFamilies } from './metrics/transaction-metrics';
import { validationFamilies } from './metrics/validation-metrics';
import { verificationFamilies } from './metrics/verification-metrics';

export interface AdminSource {
  /** The brokers of this process, all of one cluster; empty until they serve clients. */
  brokers(): readonly RunningBroker[];
  readonly process: ProcessWatch;
  readonly connect?: ConnectWatch | undefined;
}

const PATHS: readonly string[] = ['/livez', '/readyz', '/healthz', '/syncz', '/metrics', '/version'];

export const index = (): HttpResponse => textResponse(200, `${PATHS.join('\n')}\n`);

export const notFound = (path: string): HttpResponse =>
  textResponse(404, `${path} is not served; there are: ${PATHS.join(' ')}\n`);

/** 503 only if nothing but a restart makes the broker write again. */
export async function liveness(source: AdminSource): Promise<HttpResponse> {
  const disk = await source.brokers()[0]?.services.diskReport();
  return disk?.remedy === 'restart'
    ? textResponse(503, `needs a restart: ${disk.message}\n`)
    : textResponse(200, 'live\n');
}

/**
 * For Docker's one health check, which both delays dependent services and may restart the container. It is readiness,
 * except that it passes on a full disk, which no restart cures.
 */
export async function containerHealth(source: AdminSource): Promise<HttpResponse> {
  const disk = await source.brokers()[0]?.services.diskReport();
  return disk?.remedy === 'space' ? textResponse(200, `${disk.message}\n`) : readiness(source);
}

/** 200 if the broker is fully available, otherwise 503 with the reason. */
export function readiness(source: AdminSource): HttpResponse {
  const [broker] = source.brokers();
  const reason = broker === undefined ? 'starting' : broker.notReadyReason();
  return reason === null ? textResponse(200, 'ready\n') : textResponse(503, `${reason}\n`);
}

/**
 * 200 once the replicas of this process have been in sync since its start, unless clients should use another broker. It
 * needs no token, so it names no topics.
 */
export async function syncState(source: AdminSource): Promise<HttpResponse> {
  const brokers = source.brokers();
  if (brokers.length === 0) return textResponse(503, 'starting\n');
  const avoided = brokers.find(({ services }) => services.fitness.shouldBeAvoided);
  if (avoided !== undefined) return textResponse(503, `${avoided.notReadyReason()}\n`);
  const [fault] = brokers.flatMap(({ nodeId, services }) =>
    services.linkFaults().filter(({ suspectIds }) => suspectIds.includes(nodeId)),
  );
  if (fault !== undefined)
    return textResponse(503, `node ${fault.fromId} cannot open a link to node ${fault.toId}\n`);
  const behind = (await Promise.all(brokers.map((broker) => broker.replicasBehind()))).flat();
  return behind.length === 0
    ? textResponse(200, 'in sync\n')
    : textResponse(503, `replicas that are not in sync yet: ${behind.length}\n`);
}

export function versionInfo(source: AdminSource): HttpResponse {
  const [broker] = source.brokers();
  const info = {
    name: 'pyralog',
    version,
    node: process.version,
    clusterId: broker?.clusterId ?? null,
    nodeId: broker?.nodeId ?? null,
  };
  return uncachedResponse(200, JSON_CONTENT_TYPE, [`${JSON.stringify(info, null, 2)}\n`]);
}

/** In the Prometheus text format. */
export const metrics = (source: AdminSource): HttpResponse =>
  uncachedResponse(200, EXPOSITION_CONTENT_TYPE, expositionOf(families(source)));

/** Await this before `metrics`: it fetches end offsets, the faults of replicas and the state of connectors. */
export async function prepareMetrics(source: AdminSource): Promise<void> {
  const brokers = source.brokers();
  const sources = [
    brokers[0]?.services.availability,
    ...brokers.map(({ remoteHighWatermarks }) => remoteHighWatermarks),
  ];
  await Promise.all([
    ...sources.map((one) => one && new Promise<void>((done) => one.refresh(done))),
    source.connect?.refresh(brokers),
  ]);
}

function* families(source: AdminSource): Generator<Family> {
  const brokers = source.brokers();
  const [broker] = brokers;
  yield* brokerFamilies(broker ?? null);
  if (broker !== undefined) {
    const surveys = brokers.map(({ services }) => new Survey(services));
    yield* topicFamilies(broker.services, surveys);
    yield* replicaFamilies(broker.services, surveys[0]!);
    yield* availabilityFamilies(brokers);
    yield* trafficFamilies(surveys[0]!);
    yield* groupFamilies(brokers);
    yield* transactionFamilies(brokers.map(({ services }) => services));
    yield* requestFamilies(broker.services.counters);
    yield* connectionFamilies(broker.services);
    yield* certificateFamilies(broker.services);
    yield* quotaFamilies(broker.services);
    yield* clientMetricFamilies(brokers.map(({ services }) => services));
    yield* metadataLogFamilies(broker.services);
    yield* registryFamilies(broker.services);
    yield* validationFamilies(broker.services);
    yield* mirrorFamilies(broker.services);
    yield* connectFamilies(source.connect?.health ?? null);
    yield* eventFamilies(
      brokers.map(({ services }) => services.events),
      broker.services.host.brokerTime.nowMs(),
    );
    yield* strayFamilies(broker.services);
    yield* verificationFamilies(broker.services.counters.verification);
    yield* memoryFamilies(broker.services);
    yield* bottleneckFamilies(broker.services);
    yield* linkFamilies(broker.services.counters.links);
  }
  yield* source.process.families();
  yield* linuxFamilies();
  yield {
    name: 'pyralog_build_info',
    help: 'Version of Pyralog',
    type: 'gauge',
    samples: [{ labels: { version }, value: 1 }],
  };
}
