// No tool drops a setting silently. `client-keys.txt` has the keys of Kafka 4.4's producer, consumer and admin client.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Broker } from '../../../../src/embedded';
import { runOwn, type ToolOutcome } from '../../../support/tool-script';

let broker: Broker;
let work: string;
beforeAll(async () => {
  work = mkdtempSync(join(tmpdir(), 'pyralog-client-settings-'));
  broker = await Broker.start({
    config: { 'offsets.topic.num.partitions': 1 },
    seed: [
      { topic: 't', value: 'old', timestamp: Date.now() - 2 * 3_600_000 },
      { topic: 't', value: 'new' },
      { group: 'g', topic: 't', offset: 1 },
    ],
  });
});
afterAll(async () => {
  await broker.stop();
  rmSync(work, { recursive: true, force: true });
});

function run(command: string): Promise<ToolOutcome> {
  const [name, ...args] = command.replaceAll('@/', `${work}/`).split(' ');
  const address = ['--bootstrap-server', broker.bootstrapServers];
  return runOwn(
    name!,
    args.flatMap((arg) => (arg === '@' ? address : [arg])),
    '',
  );
}

const keys = readFileSync(join(__dirname, 'client-keys.txt'), 'utf8').trim().split('\n');
/** Valid values of the keys that some tool applies; the others get 30000. */
const values: Readonly<Record<string, string>> = {
  acks: 'all',
  'allow.auto.create.topics': 'true',
  'auto.offset.reset': 'earliest',
  'compression.type': 'none',
  'enable.auto.commit': 'true',
  'enable.idempotence': 'true',
  'exclude.internal.topics': 'true',
  'group.protocol': 'classic',
  'isolation.level': 'read_committed',
  'linger.ms': '0',
  'security.protocol': 'PLAINTEXT',
};
const CONNECTION = 'bootstrap.controllers bootstrap.servers client.id security.protocol';
const ADMIN = 'default.api.timeout.ms request.timeout.ms';
const CONFIG = '@ --command-config @/all.properties';

test.each([
  [`kafka-topics ${CONFIG} --list`, ADMIN],
  [`kafka-configs ${CONFIG} --describe --topic t`, ADMIN],
  [`kafka-get-offsets ${CONFIG} --topic t`, ADMIN],
  [`kafka-delete-records ${CONFIG} --offset-json-file @/offsets.json`, ADMIN],
  [`kafka-acls ${CONFIG} --list`, ADMIN],
  [`kafka-cluster cluster-id ${CONFIG}`, ADMIN],
  [`kafka-delegation-tokens ${CONFIG} --describe`, ADMIN],
  [`kafka-features ${CONFIG} describe`, ADMIN],
  [`kafka-leader-election ${CONFIG} --election-type preferred --all-topic-partitions`, ADMIN],
  [`kafka-log-dirs ${CONFIG} --describe`, ADMIN],
  [`kafka-metadata-quorum ${CONFIG} describe --status`, ADMIN],
  [`kafka-reassign-partitions ${CONFIG} --list`, ADMIN],
  [`kafka-transactions ${CONFIG} list`, ADMIN],
  [`kafka-broker-api-versions ${CONFIG}`, 'request.timeout.ms'],
  [`kafka-consumer-groups ${CONFIG} --list`, 'request.timeout.ms'],
  [`kafka-groups ${CONFIG} --list`, 'request.timeout.ms'],
  [`kafka-share-groups ${CONFIG} --list`, 'request.timeout.ms'],
  [`kafka-streams-groups ${CONFIG} --list`, 'request.timeout.ms'],
  [
    `kafka-console-producer ${CONFIG} --topic t`,
    'acks compression.type delivery.timeout.ms enable.idempotence max.block.ms',
  ],
  [
    `kafka-console-consumer ${CONFIG} --topic t --max-messages 0`,
    'allow.auto.create.topics auto.offset.reset default.api.timeout.ms enable.auto.commit exclude.internal.topics group.id group.protocol isolation.level metadata.max.age.ms',
  ],
  [
    `kafka-producer-perf-test ${CONFIG} --topic perf --num-records 1 --record-size 1 --throughput -1`,
    'acks batch.size buffer.memory compression.type enable.idempotence linger.ms max.block.ms transaction.timeout.ms transactional.id',
  ],
  [
    `kafka-consumer-perf-test ${CONFIG} --topic t --num-records 1`,
    'default.api.timeout.ms enable.auto.commit isolation.level',
  ],
])('%s warns about every setting but: %s', async (command, applied) => {
  writeFileSync(
    join(work, 'all.properties'),
    keys.map((key) => `${key}=${values[key] ?? 30_000}`).join('\n'),
  );
  writeFileSync(join(work, 'offsets.json'), '{"partitions":[{"topic":"t","partition":0,"offset":0}]}');
  const { stderr } = await run(command);
  const named = /does not apply these settings: (.*) \(/.exec(stderr)?.[1]?.split(', ') ?? [];
  expect(keys.filter((key) => !named.includes(key))).toEqual(`${CONNECTION} ${applied}`.split(' ').sort());
});

const CONSUME = 'kafka-console-consumer @ --max-messages 1 --timeout-ms 30000';
const RESET = `${CONSUME} --topic t --command-property auto.offset.reset`;
const PRODUCE = 'kafka-console-producer @ --topic t';
const OFFSETS = `${CONSUME} --from-beginning --include __consumer_.* --command-property exclude.internal.topics=false --formatter`;

test.each([
  [`${RESET}=by_duration:PT1H`, /^new\n/],
  [`${RESET}=by_duration:PT3H --group fresh`, /^old\n/],
  [`${RESET}=by_duration:P99999D`, /^old\n/],
  [`${RESET}=by_duration:1h`, /Invalid value `by_duration:1h` for configuration auto.offset.reset/],
  [`${RESET}=by_duration:-PT1H`, /Invalid value/],
  [`${RESET}=earlist`, /Invalid value `earlist`/],
  [`${RESET}=none`, /NoOffsetForPartitionException: .*\[t-0\]/],
  [`${RESET}=none --group g`, /^new\n/],
  [`${RESET}=earliest --partition 0 --offset 1`, /^new\n.*does not apply these settings: auto.offset.reset/],
  [`${CONSUME} --topic t --command-property enable.auto.commit=no`, /Invalid value no/],
  [`${RESET}=earliest --property print.keys=true`, /does not apply these properties: print.keys/],
  [`${RESET}=earliest --property print.key=yes`, /print.key=yes is neither true nor false/],
  [
    `${OFFSETS} org.apache.kafka.tools.consumer.OffsetsMessageFormatter`,
    /^{"key":{"type":1,"data":{"group":"g"/,
  ],
  [`${OFFSETS} kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter`, /^\[g,t,0\]::Offset/],
  [`${PRODUCE} --property parse.keys=true`, /does not apply these properties: parse.keys/],
  [`${PRODUCE} --property key.separator=: --property parse.key=true --property null.marker=-`, /^$/],
  [`${PRODUCE} --batch-size 1 --timeout 5`, /does not apply these settings: --batch-size, --timeout/],
  [`${PRODUCE} --command-property acks=1 --command-property enable.idempotence=true`, /requires acks=all/],
])('%s prints %s', async (command, expected) => {
  const { stderr, stdout } = await run(command);
  expect(stdout + stderr).toMatch(expected);
});

test.each([
  'kafka-configs @ --alter --topic none --add-config ssl.key.password=hunter2',
  'kafka-configs @ --alter --topic none --add-config=a=1,sasl.jaas.config=x hunter2',
  'kafka-configs @ --alter --user alice --add-config SCRAM-SHA-256=[pasword=hunter2]',
  'kafka-producer-perf-test @ --topic t --num-records 1 --record-size 1 --throughput -1 --command-property ssl.key.password:hunter2',
])('the error of %s does not repeat the password', async (command) => {
  const { code, stderr, stdout } = await run(command);
  expect(code).toBe(1);
  expect(stdout + stderr).not.toContain('hunter2');
});
