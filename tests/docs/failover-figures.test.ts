// README.md repeats the failover table of the performance page in one sentence, which `npm run docs` rewrites.
import { readFileSync } from 'node:fs';
import { expectGenerated } from './reference/generated';

const FAST_CLIENTS = ['Java', 'librdkafka', 'franz-go'];
const page = readFileSync('docs/reference/performance.md', 'utf8').split('\n## Failover')[1]!;

/** The milliseconds in the columns for acknowledging and reading, and in that of Kafka. */
function timesOf(client: string): { readonly own: number[]; readonly kafka: number[] } {
  const row = page.split('\n').find((line) => line.startsWith(`| ${client} |`))!;
  const [acknowledged, read, , kafka] = row
    .split('|')
    .slice(2)
    .map((cell) => cell.split('/').map((text) => Number(text.replaceAll(',', ''))));
  return { own: [...acknowledged!, ...read!], kafka: kafka! };
}

/** Rounds up, so that "within" holds. */
const seconds = (ms: number): number => (ms < 3_000 ? Math.ceil(ms / 100) / 10 : Math.ceil(ms / 1_000));

test('README.md has the slowest failovers', () => {
  const slowest = (...clients: string[]) => seconds(Math.max(...clients.flatMap((one) => timesOf(one).own)));
  const kafka = FAST_CLIENTS.flatMap((one) => timesOf(one).kafka);
  const [, kafkaJsSeconds = 0] = /a KafkaJS consumer has taken up to (\d+) s/.exec(page) ?? [];
  const sentences =
    `Java, librdkafka and franz-go write and read again within ${slowest(...FAST_CLIENTS)} s; with Kafka they take ` +
    `${Math.floor(Math.min(...kafka) / 1_000)} to ${seconds(Math.max(...kafka))} s. Consumers of Sarama take up to ${slowest('Sarama')} s, ` +
    `and those of KafkaJS up to ${Math.max(slowest('KafkaJS'), Number(kafkaJsSeconds))} s, because of their own back-offs.`;
  const text = readFileSync('README.md', 'utf8');
  expect(text).toContain('<!-- /failover -->');
  expectGenerated('README.md', text.replace(/(?<=<!-- failover -->).*(?=<!-- \/failover -->)/s, sentences));
});
