/**
 * Traffic by topic. As in Kafka's MBeans, names that end in `_total` also have an all-topics series without
 * the `topic` label, and dashboards select `topic=""` or `topic!=""`. Dashboards that use the other names do
 * not filter, and would count everything twice.
 */
import type { TrafficField } from '../../../telemetry/counters';
import { type Family, type Sample, single } from './exposition';
import { SPELLINGS } from './spellings';
import type { Survey } from './survey';

const counters: readonly (readonly [name: string, help: string, field: TrafficField])[] = [
  ['messagesin', 'Records appended', 'messagesIn'],
  ['bytesin', 'Bytes of batches appended', 'bytesIn'],
  ['bytesout', 'Bytes of batches fetched', 'bytesOut'],
  ['totalproducerequests', 'Produce requests, counted once per partition', 'produceRequests'],
  ['failedproducerequests', 'Failed Produce requests, counted once per partition', 'failedProduceRequests'],
  ['totalfetchrequests', 'Fetch requests, counted once per partition', 'fetchRequests'],
  ['failedfetchrequests', 'Failed Fetch requests, counted once per partition', 'failedFetchRequests'],
  [
    'producemessageconversions',
    'Records converted from an old record format, or to the compression type of the topic',
    'messagesConverted',
  ],
];

export function* trafficFamilies(survey: Survey): Generator<Family> {
  for (const [suffix, type] of SPELLINGS) {
    for (const [name, help, field] of counters) {
      yield {
        name: `kafka_server_brokertopicmetrics_${name}${suffix}`,
        help,
        type,
        samples: samplesOf(survey, field, suffix === '_total'),
      };
    }
    yield single(
      `kafka_server_brokertopicmetrics_fetchmessageconversions${suffix}`,
      type,
      'Records converted to an old record format',
      survey.traffic.fetchedMessagesConverted,
    );
  }
}

function* samplesOf(
  { topics, traffic: ofBroker }: Survey,
  field: TrafficField,
  hasTotal: boolean,
): Generator<Sample | null> {
  if (hasTotal) yield { value: ofBroker[field] };
  for (const { labels, traffic } of topics) yield traffic === null ? null : { labels, value: traffic[field] };
}
