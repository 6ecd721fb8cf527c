/** Metrics of requests by API, with the names that the JMX exporter derives from Kafka's MBeans. */
import { apiByKey, errorName } from '../../../../protocol';
import type { BrokerCounters, Durations, RequestDurations } from '../../../telemetry/counters';
import { type Family, type Sample, single } from './exposition';

const PREFIX = 'kafka_network_requestmetrics_';

/** The quantiles of Kafka's histograms. */
const QUANTILES: readonly number[] = [0.5, 0.75, 0.95, 0.98, 0.99, 0.999];
/** As the JMX exporter writes them. */
const QUANTILE_LABELS: readonly string[] = ['0.50', '0.75', '0.95', '0.98', '0.99', '0.999'];

const stages: readonly (readonly [name: string, help: string, stage: keyof RequestDurations & string])[] = [
  ['totaltimems', 'from the arrival of a request to its response', 'total'],
  ['requestqueuetimems', 'that a request waits for earlier requests of its connection', 'queue'],
  ['localtimems', 'that a request spends in its handler', 'local'],
  ['remotetimems', 'that a request waits for the disk, other brokers, group members or records', 'remote'],
  ['responsequeuetimems', 'that a response waits for earlier responses on its connection', 'answerQueue'],
  ['responsesendtimems', 'that a response waits for the socket to accept it', 'send'],
];

export function* requestFamilies(counters: BrokerCounters): Generator<Family> {
  const help = 'Requests handled, by API';
  yield { name: `${PREFIX}requests_total`, help, type: 'counter', samples: requestSamples(counters) };
  yield { name: `${PREFIX}requestspersec`, help, type: 'untyped', samples: requestSamples(counters) };
  const errors = 'Error codes in responses, by API';
  yield { name: `${PREFIX}errors_total`, help: errors, type: 'counter', samples: errorSamples(counters) };
  yield { name: `${PREFIX}errorspersec`, help: errors, type: 'untyped', samples: errorSamples(counters) };
  for (const [name, what, stage] of stages) {
    yield {
      name: PREFIX + name,
      help: `Milliseconds ${what}, as quantiles since the last scrape`,
      // Not `summary`: Prometheus 3 would turn the quantile 0.50 of a summary into 0.5, which no dashboard selects.
      type: 'gauge',
      samples: quantileSamples(counters, stage),
    };
  }
  yield {
    name: `${PREFIX}totaltimems_count`,
    help: 'Requests completed, by API',
    type: 'counter',
    samples: responseSamples(counters),
  };
  const channel = 'kafka_network_requestchannel_';
  const { responsesWaiting, requestsWaiting } = counters;
  const waiting = 'Requests waiting for an earlier request on their connection, or for memory';
  yield single(`${channel}requestqueuesize`, 'gauge', waiting, requestsWaiting);
  const ready = 'Responses waiting for the responses to earlier requests';
  yield single(`${channel}responsequeuesize`, 'gauge', ready, responsesWaiting);
}

const FETCH_KEY = 1;

/**
 * Kafka counts each Fetch twice: under its own name, and separately for consumers and followers. Followers
 * send no fetches here, because leaders push to them.
 */
const namesOf = (apiKey: number): readonly string[] =>
  apiKey === FETCH_KEY ? ['Fetch', 'FetchConsumer'] : [apiByKey(apiKey)?.name ?? String(apiKey)];

function* requestSamples({ requests }: BrokerCounters): Generator<Sample> {
  for (let key = 0; key < requests.length; key++) {
    const value = requests[key]!;
    if (value > 0) for (const request of namesOf(key)) yield { labels: { request }, value };
  }
}

function* errorSamples({ errors }: BrokerCounters): Generator<Sample> {
  for (const [key, ofApi] of errors.entries()) {
    for (const [code, value] of ofApi ?? []) {
      for (const request of namesOf(key)) yield { labels: { request, error: errorName(code) }, value };
    }
  }
}

function* quantileSamples(
  { durations }: BrokerCounters,
  stage: keyof RequestDurations & string,
): Generator<Sample> {
  for (const [key, ofApi] of durations.entries()) {
    if (ofApi === undefined) continue;
    const values = (ofApi[stage] as Durations).takeRecentMs(QUANTILES);
    for (const request of namesOf(key)) {
      for (const [at, value] of values.entries())
        yield { labels: { request, quantile: QUANTILE_LABELS[at]! }, value };
    }
  }
}

function* responseSamples({ durations }: BrokerCounters): Generator<Sample> {
  for (const [key, ofApi] of durations.entries()) {
    if (ofApi === undefined) continue;
    for (const request of namesOf(key)) yield { labels: { request }, value: ofApi.total.count };
  }
}
