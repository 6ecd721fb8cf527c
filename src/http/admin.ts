/** Answers of the admin port, independent of HTTP: path in, status and body out. */
import type { RunningBroker } from '../broker/broker';
import { version } from '../version';
import { brokerFamilies } from './metrics/broker-metrics';
import { clientMetricFamilies } from './metrics/client-metrics';
import { connectionFamilies } from './metrics/connection-metrics';
import { EXPOSITION_CONTENT_TYPE, expositionOf, type Family } from './metrics/exposition';
import { groupFamilies } from './metrics/group-metrics';
import { linkFamilies } from './metrics/link-metrics';
import { linuxFamilies } from './metrics/linux-metrics';
import { metadataLogFamilies } from './metrics/metadata-log-metrics';
import type { ProcessWatch } from './metrics/process-metrics';
import { quotaFamilies } from './metrics/quota-metrics';
import { replicaFamilies } from './metrics/replica-metrics';
import { requestFamilies } from './metrics/request-metrics';
import { Survey } from './metrics/survey';
import { topicFamilies } from './metrics/topic-metrics';
import { trafficFamilies } from './metrics/traffic-metrics';

export interface Answer {
  readonly status: number;
  readonly contentType: string;
  /** Each piece takes a bounded time to make. The sender lets the event loop run in between. */
  readonly body: Iterable<string>;
}

export interface AdminSource {
  /** The brokers of this process, [] until they serve clients. Several are of one cluster. */
  brokers(): readonly RunningBroker[];
  readonly process: ProcessWatch;
}

const PLAIN = 'text/plain; charset=utf-8';

/**
 * `/livez`: the process runs. `/readyz`: the broker is fully available, or 503 with the reason. `/metrics`:
 * metrics in Prometheus format. `/version`: JSON.
 */
export function answerOf(path: string, source: AdminSource): Answer {
  switch (path) {
    case '/livez':
      return text(200, 'live\n');
    case '/readyz': {
      const [broker] = source.brokers();
      const why = broker === undefined ? 'starting' : broker.impediment();
      return why === null ? text(200, 'ready\n') : text(503, `${why}\n`);
    }
    case '/metrics':
      return {
        status: 200,
        contentType: EXPOSITION_CONTENT_TYPE,
        body: expositionOf(families(source)),
      };
    case '/version':
      return json({
        name: 'pyralog',
        version,
        node: process.version,
        clusterId: source.brokers()[0]?.clusterId ?? null,
        nodeId: source.brokers()[0]?.nodeId ?? null,
      });
    case '/':
      return text(200, '/livez\n/readyz\n/metrics\n/version\n');
    default:
      return text(404, `${path} is not served; there are: /livez /readyz /metrics /version\n`);
  }
}

/** To be awaited before an answer with metrics: brokers ask others for what they do not know. */
export async function prepareMetrics(source: AdminSource): Promise<void> {
  await Promise.all(
    source
      .brokers()
      .map(({ remoteEnds }) => remoteEnds && new Promise<void>((done) => remoteEnds.refresh(done))),
  );
}

function* families(source: AdminSource): Generator<Family> {
  const brokers = source.brokers();
  const [broker] = brokers;
  yield* brokerFamilies(broker ?? null);
  if (broker !== undefined) {
    const surveys = brokers.map(({ services }) => new Survey(services));
    yield* topicFamilies(broker.services, surveys);
    yield* replicaFamilies(broker.services, surveys[0]!);
    yield* trafficFamilies(surveys[0]!);
    yield* groupFamilies(brokers);
    yield* requestFamilies(broker.services.counters);
    yield* connectionFamilies(broker.services);
    yield* quotaFamilies(broker.services);
    yield* clientMetricFamilies(brokers.map(({ services }) => services));
    yield* metadataLogFamilies(broker.services);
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

function text(status: number, body: string): Answer {
  return { status, contentType: PLAIN, body: [body] };
}

function json(value: object): Answer {
  return {
    status: 200,
    contentType: 'application/json; charset=utf-8',
    body: [`${JSON.stringify(value, null, 2)}\n`],
  };
}
