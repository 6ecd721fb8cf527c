// Cases for kafka-node: `kafka-node.cjs BOOTSTRAP TOPIC`. Prints `ok NAME` or `not ok NAME: REASON`, and `end` last.
const assert = require('node:assert');
const { once } = require('node:events');
const { promisify } = require('node:util');
const { Admin, Consumer, ConsumerGroup, KafkaClient, Offset, Producer } = require('kafka-node');

const [kafkaHost, topic] = process.argv.slice(2);
const NO_CODEC = 0;
const GZIP = 1;

const client = new KafkaClient({ kafkaHost });
const admin = new Admin(client);
const producer = new Producer(client, { requireAcks: -1 });
const call = (target, method, ...args) => promisify(target[method]).call(target, ...args);
const send = (partition, attributes, messages) =>
  call(producer, 'send', [{ topic, partition, attributes, messages }]);
const topics = async () => (await call(admin, 'listTopics'))[1].metadata;

/** Joins the group, reads from its offsets, and commits. */
async function consume(count) {
  const options = { kafkaHost, groupId: topic, fromOffset: 'earliest', autoCommit: false };
  const member = new ConsumerGroup(options, topic);
  const read = [];
  await new Promise((resolve, reject) => {
    member.on('error', reject);
    member.on('message', ({ offset, partition, value }) => {
      if (read.push(`${partition}/${offset} ${value}`) === count) resolve();
    });
  });
  await call(member, 'commit', true);
  await call(member, 'close', false);
  return read.sort();
}

const cases = {
  async 'creates and lists a topic'() {
    const configEntries = [{ name: 'retention.ms', value: '5000000' }];
    const wanted = [{ topic, partitions: 2, replicationFactor: 1, configEntries }];
    assert.deepStrictEqual(await call(admin, 'createTopics', wanted), []);
    assert.deepStrictEqual(Object.keys((await topics())[topic]), ['0', '1']);
    assert.match((await call(admin, 'createTopics', wanted))[0].error, /already exists/);
  },
  async 'describes its settings'() {
    const resources = [
      { resourceType: admin.RESOURCE_TYPES.topic, resourceName: topic, configNames: ['retention.ms'] },
    ];
    const [{ configEntries }] = await call(admin, 'describeConfigs', { resources });
    assert.strictEqual(configEntries[0].configValue, '5000000');
  },
  async 'produces with and without gzip'() {
    assert.deepStrictEqual(await send(0, NO_CODEC, ['a', 'b']), { [topic]: { 0: 0 } });
    assert.deepStrictEqual(await send(1, GZIP, ['c', 'd']), { [topic]: { 1: 0 } });
  },
  async 'finds the latest offsets'() {
    const latest = await call(new Offset(client), 'fetchLatestOffsets', [topic]);
    assert.deepStrictEqual(latest, { [topic]: { 0: 2, 1: 2 } });
  },
  async 'the Consumer class, which knows no coordinator, continues at its committed offset'() {
    const start = () => new Consumer(new KafkaClient({ kafkaHost }), [{ topic, partition: 0 }]);
    const first = start();
    await new Promise((resolve) => first.on('message', ({ offset }) => offset === 1 && resolve()));
    await call(first, 'close', true);
    const second = start();
    const read = [];
    second.on('message', ({ value }) => read.push(value));
    await once(second, 'done');
    await call(second, 'close', false);
    assert.deepStrictEqual(read, []);
  },
  async 'consumes in a group'() {
    assert.deepStrictEqual(await consume(4), ['0/0 a', '0/1 b', '1/0 c', '1/1 d']);
  },
  async 'the next member continues at the committed offsets'() {
    await send(0, NO_CODEC, ['e']);
    await send(1, NO_CODEC, ['f']);
    assert.deepStrictEqual(await consume(2), ['0/2 e', '1/2 f']);
  },
};

async function main() {
  await once(client, 'ready');
  for (const [name, run] of Object.entries(cases)) {
    const late = once(AbortSignal.timeout(25_000), 'abort').then(() => assert.fail('not within 25 s'));
    await Promise.race([run(), late]).then(
      () => console.log(`ok ${name}`),
      (error) => console.log(`not ok ${name}: ${String(error).replaceAll('\n', ' ')}`),
    );
  }
  process.stdout.write('end\n', () => process.exit(0));
}

void main();
