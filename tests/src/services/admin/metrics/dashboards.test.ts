// Dashboards and alerts that were written for Kafka find their metrics here: testdata/dashboards.txt lists them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Scrape, scrape, sumOf } from '../scrape';
import { workedBroker } from '../worked-broker';

interface Wanted {
  readonly name: string;
  readonly type: string;
  /** `name` or `name=value`. */
  readonly labels: readonly string[];
}

const [there, ...absent] = readFileSync(join(__dirname, 'testdata', 'dashboards.txt'), 'utf8')
  .replace(/^#.*\n/gm, '')
  .trim()
  .split(/\n\n(?=\[)/);

const wanted = there!.split('\n').map((line): Wanted => {
  const [name, type, labels] = line.split(' ');
  return { name: name!, type: type!, labels: labels === '-' ? [] : labels!.split(',') };
});

const isOfLinux = ({ name }: Wanted): boolean => /_fds$|_linux_/.test(name);

let found: Scrape;
beforeAll(async () => {
  const world = await workedBroker();
  found = scrape(world.broker);
  await world.stop();
});

const hasLabel = (name: string, label: string): boolean => {
  const [key, value] = label.split('=');
  return found.samples.some(
    ({ labels, name: other }) =>
      other === name && labels[key!] !== undefined && (value === undefined || labels[key!] === value),
  );
};

test('each listed metric has its type, its labels and a sample', () => {
  const expected = process.platform === 'linux' ? wanted : wanted.filter((one) => !isOfLinux(one));
  expect(
    expected.map(({ labels, name }) => ({
      name,
      type: found.samples.some((sample) => sample.name === name) ? found.types.get(name) : 'absent',
      labels: labels.filter((label) => hasLabel(name, label)),
    })),
  ).toEqual(expected);
});

test('the scrape has none of the metrics and labels that dashboards.txt lists as missing', () => {
  const entries = absent.flatMap((section) => section.split('\n').slice(1));
  expect(entries.length).toBeGreaterThan(100);
  const surprises = entries.filter((line) => {
    const [, name, label] = /^(\w+)(?:\{(.*)\})? /.exec(line)!;
    return label === undefined ? found.types.has(name!) : hasLabel(name!, label);
  });
  expect(surprises).toEqual([]);
});

test('what one producer and one consumer did', () => {
  const sum = (name: string, labels?: Record<string, string>): number => sumOf([found], name, labels);
  const requests = 'kafka_network_requestmetrics_requests_total';
  expect({
    fetches: sum(requests, { request: 'Fetch' }),
    ofConsumers: sum(requests, { request: 'FetchConsumer' }),
    errors: sum('kafka_network_requestmetrics_errors_total', { error: 'UNKNOWN_TOPIC_OR_PARTITION' }),
    messages: sum('kafka_server_brokertopicmetrics_messagesin_total', { topic: 'orders' }),
    allMessages: sum('kafka_server_brokertopicmetrics_messagesin_total', { topic: '' }),
    connections: sum('kafka_server_socketservermetrics_connections', { client_software_name: 'kafkajs' }),
    lag: sum('kafka_consumergroup_lag', { consumergroup: 'readers' }),
    requestsWaiting: sum('kafka_network_requestchannel_requestqueuesize'),
    responsesWaiting: sum('kafka_network_requestchannel_responsequeuesize'),
  }).toEqual({
    fetches: 1,
    ofConsumers: 1,
    errors: 1,
    messages: 3,
    allMessages: 3,
    connections: 1,
    lag: 2,
    requestsWaiting: 0,
    responsesWaiting: 0,
  });
});
