import assert from 'node:assert/strict';
import { waitUntil } from '../../tests/support/wait';
import type { Report } from '../report';
import { freshTopic } from '../suite';
import { untilServed, withAdmin } from '../topics';
import type { Consumer, Kafka, KafkaJavascript, Message, Producer, Received, Settings } from './module';

const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

/** The interface compatible with kafkajs. */
export async function promises(client: KafkaJavascript, bootstrap: string, report: Report): Promise<void> {
  const kafka = new client.KafkaJS.Kafka({ kafkaJS: { brokers: [bootstrap], logLevel: 0 } });
  const admin = kafka.admin();
  const producer = kafka.producer({ kafkaJS: { acks: -1 } });
  await Promise.all([admin.connect(), producer.connect()]);
  const create = async (purpose: string, numPartitions = 1): Promise<string> => {
    const topic = freshTopic(`kafka-javascript-${purpose}`);
    assert.equal(await admin.createTopics({ topics: [{ topic, numPartitions }] }), true);
    await withAdmin(bootstrap, (other) => untilServed(other, topic));
    return topic;
  };

  await report.case('promises: topics are created, listed, described, cut and deleted', async () => {
    const topic = await create('admin', 3);
    assert.equal(await admin.createTopics({ topics: [{ topic, numPartitions: 3 }] }), false);
    assert.ok((await admin.listTopics()).includes(topic));
    assert.match(await admin.clusterId(), /^[\w-]{22}$/);
    await producer.send({ topic, messages: numbered(10).map((message) => ({ ...message, partition: 1 })) });
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 1, offset: '4' }] });
    const ends = await admin.fetchTopicOffsets(topic);
    assert.deepEqual(
      ends.map(({ partition, low, high }) => [partition, low, high]),
      [
        [0, '0', '0'],
        [1, '4', '10'],
        [2, '0', '0'],
      ],
    );
    const [, later] = await admin.fetchTopicOffsetsByTimestamp(topic, 1);
    assert.deepEqual([later?.partition, later?.offset], [1, '4']);
    await admin.deleteTopics({ topics: [topic] });
    await waitUntil('it is gone', async () => !(await admin.listTopics()).includes(topic));
  });

  await report.case(
    'promises: an idempotent producer with each codec, read by a group in order',
    async () => {
      const topic = await create('codecs');
      for (const compression of codecs) {
        const idempotent = kafka.producer({ kafkaJS: { idempotent: true, compression } });
        await idempotent.connect();
        await idempotent.send({ topic, messages: numbered(500, compression) });
        await idempotent.disconnect();
      }
      const member = await Member.start(kafka, topic, topic);
      await waitUntil('2,500 records', () => member.seen.length >= 2_500);
      await member.stop();
      const wanted = codecs.flatMap((codec) => numbered(500, codec).map(({ value }) => value));
      assert.deepEqual(member.values(), wanted);
    },
  );

  await report.case('promises: keys, null values and headers arrive as they were sent', async () => {
    const topic = await create('shapes');
    const messages = [
      { key: 'k', value: 'v', headers: { h: 'x' } },
      { key: 'gone', value: null },
    ];
    await producer.send({ topic, messages });
    const member = await Member.start(kafka, topic, topic);
    await waitUntil('2 records', () => member.seen.length === 2);
    await member.stop();
    assert.deepEqual(
      member.seen.map(({ message }) => [message.key?.toString(), message.value?.toString()]),
      [
        ['k', 'v'],
        ['gone', undefined],
      ],
    );
    assert.equal(String(member.seen[0]?.message.headers?.h), 'x');
  });

  await report.case(
    'promises: two members share a topic; who comes later goes on where they stood',
    async () => {
      const topic = await create('group', 4);
      const first = await Member.start(kafka, topic, topic);
      await waitUntil('4 partitions', () => first.consumer.assignment().length === 4);
      const second = await Member.start(kafka, topic, topic);
      const shares = () => [first, second].map(({ consumer }) => consumer.assignment().length);
      await waitUntil('an even assignment', () => shares().every((share) => share === 2), { state: shares });
      await producer.send({ topic, messages: numbered(200) });
      const values = () => [...first.values(), ...second.values()].sort();
      await waitUntil('200 records', () => values().length >= 200);
      assert.deepEqual(
        values(),
        numbered(200)
          .map(({ value }) => value)
          .sort(),
      );
      await Promise.all([first, second].map(({ consumer }) => consumer.commitOffsets()));
      await Promise.all([first.stop(), second.stop()]);

      await producer.send({ topic, messages: numbered(20, 'late') });
      const heir = await Member.start(kafka, topic, topic);
      await waitUntil('20 records', () => heir.seen.length >= 20);
      const { groups } = await admin.describeGroups([topic]);
      assert.equal(groups[0]?.members.length, 1);
      await heir.stop();
      assert.deepEqual(
        [...heir.values()].sort(),
        numbered(20, 'late')
          .map(({ value }) => value)
          .sort(),
      );
    },
  );

  await report.case('promises: a group is listed, and deleted with what it committed', async () => {
    const topic = await create('group-admin');
    await producer.send({ topic, messages: numbered(5) });
    const member = await Member.start(kafka, topic, topic);
    await waitUntil('5 records', () => member.seen.length === 5);
    await member.consumer.commitOffsets([{ topic, partition: 0, offset: '3' }]);
    const committed = async () =>
      (await admin.fetchOffsets({ groupId: topic, topics: [topic] }))[0]?.partitions[0]?.offset;
    // In Kafka the commit becomes visible a moment after the answer.
    await waitUntil('a position', async () => (await committed()) === '3');
    await member.stop();
    assert.ok((await admin.listGroups()).groups.some(({ groupId }) => groupId === topic));
    await admin.deleteGroups([topic]);
    assert.ok(!(await admin.listGroups()).groups.some(({ groupId }) => groupId === topic));
  });

  await report.case('promises: of transactions only what was committed is read', async () => {
    const topic = await create('transactions');
    const transactional = await connected(kafka.producer({ kafkaJS: { transactionalId: topic } }));
    for (const [name, isCommitted] of [
      ['one', true],
      ['two', false],
      ['three', true],
    ] as const) {
      const transaction = await transactional.transaction();
      await transaction.send({ topic, messages: numbered(10, name) });
      await (isCommitted ? transaction.commit() : transaction.abort());
    }
    await transactional.disconnect();
    const member = await Member.start(kafka, topic, topic);
    await waitUntil('20 records', () => member.seen.length >= 20);
    await member.stop();
    assert.deepEqual(
      member.values(),
      [...numbered(10, 'one'), ...numbered(10, 'three')].map(({ value }) => value),
    );
  });

  await report.case(
    'promises: a transaction moves the position of a group, unless it is aborted',
    async () => {
      const topic = await create('positions');
      await producer.send({ topic, messages: numbered(10) });
      const member = await Member.start(kafka, topic, topic);
      await waitUntil('10 records', () => member.seen.length === 10);
      const transactional = await connected(kafka.producer({ kafkaJS: { transactionalId: topic } }));
      const position = async () =>
        (await admin.fetchOffsets({ groupId: topic, topics: [topic] }))[0]?.partitions[0]?.offset;
      for (const [offset, isCommitted] of [
        ['4', true],
        ['9', false],
      ] as const) {
        const transaction = await transactional.transaction();
        const topics = [{ topic, partitions: [{ partition: 0, offset }] }];
        await transaction.sendOffsets({ consumer: member.consumer, topics });
        await (isCommitted ? transaction.commit() : transaction.abort());
        await waitUntil('the position of the first', async () => (await position()) === '4');
      }
      await Promise.all([transactional.disconnect(), member.stop()]);
    },
  );

  await report.case('promises: a second producer with the id of the first fences it', async () => {
    const topic = await create('fenced');
    const first = await connected(kafka.producer({ kafkaJS: { transactionalId: topic } }));
    const transaction = await first.transaction();
    await transaction.send({ topic, messages: numbered(1) });
    const second = await connected(kafka.producer({ kafkaJS: { transactionalId: topic } }));
    await assert.rejects(transaction.commit(), /fenced|epoch/i);
    await Promise.all([first.disconnect(), second.disconnect()]);
  });

  await Promise.all([admin.disconnect(), producer.disconnect()]);
}

async function connected(producer: Producer): Promise<Producer> {
  await producer.connect();
  return producer;
}

/** One member of a group and the records it got. It does not commit by itself. */
class Member {
  readonly seen: Received[] = [];

  private constructor(readonly consumer: Consumer) {}

  static async start(kafka: Kafka, groupId: string, topic: string, config: Settings = {}): Promise<Member> {
    const settings = { groupId, fromBeginning: true, autoCommit: false, heartbeatInterval: 500 };
    const member = new Member(kafka.consumer({ kafkaJS: settings, ...config }));
    await member.consumer.connect();
    await member.consumer.subscribe({ topics: [topic] });
    await member.consumer.run({
      eachMessage: async (received) => {
        member.seen.push(received);
      },
    });
    return member;
  }

  values(): readonly string[] {
    return this.seen.map(({ message }) => String(message.value));
  }

  stop(): Promise<void> {
    return this.consumer.disconnect();
  }
}

const numbered = (count: number, name = 'record'): (Message & { value: string })[] =>
  Array.from({ length: count }, (_, at) => ({ key: String(at), value: `${name}.${at}` }));
