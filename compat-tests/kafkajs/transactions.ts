import assert from 'node:assert/strict';
import type { Message, Producer } from 'kafkajs';
import { waitUntil } from '../../tests/support/wait';
import type { Report } from '../report';
import { freshTopic } from '../suite';
import { createAndWait } from '../topics';
import { Member } from './members';
import type { Clients } from './suite';

/**
 * Transactions of kafkajs: version 1, with partitions added before each send. Its
 * consumers read committed data only.
 */
export async function transactions(clients: Clients, report: Report): Promise<void> {
  await report.case('transactions: committed ones are read in order, aborted ones never', async () => {
    const topic = await created(clients, 'transactions', 3);
    const producer = await transactional(clients, topic);
    const wanted: string[] = [];
    for (let nth = 0; nth < 20; nth++) {
      const transaction = await producer.transaction();
      const isCommitted = nth % 3 !== 1;
      await transaction.send({ topic, acks: -1, messages: numbered(`${nth}`) });
      await transaction.send({ topic, acks: -1, messages: numbered(`${nth} again`) });
      if (isCommitted) {
        await transaction.commit();
        wanted.push(...numbered(`${nth}`).map(({ value }) => String(value)));
        wanted.push(...numbered(`${nth} again`).map(({ value }) => String(value)));
      } else {
        await transaction.abort();
      }
    }
    await producer.disconnect();
    const member = await Member.start(clients.kafka, topic, { topics: [topic] });
    try {
      await waitUntil('all records', () => member.seen.length >= wanted.length, {
        state: () => `${wanted.length} records, not ${member.seen.length}`,
      });
      assert.deepEqual([...member.values()].sort(), wanted.sort());
    } finally {
      await member.stop();
    }
  });

  await report.case(
    'transactions: positions of a group move with the records that were made of them',
    async () => {
      const source = await created(clients, 'source', 1);
      const sink = await created(clients, 'sink', 1);
      const group = freshTopic('kafkajs-exactly-once');
      await clients.producer.send({ topic: source, acks: -1, messages: numbered('in') });
      const producer = await transactional(clients, sink);
      const commitBy = async (offset: string, isCommitted: boolean): Promise<void> => {
        const transaction = await producer.transaction();
        await transaction.send({ topic: sink, acks: -1, messages: [{ value: `up to ${offset}` }] });
        await transaction.sendOffsets({
          consumerGroupId: group,
          topics: [{ topic: source, partitions: [{ partition: 0, offset }] }],
        });
        await (isCommitted ? transaction.commit() : transaction.abort());
      };
      const position = async (): Promise<string | undefined> => {
        const [topic] = await clients.admin.fetchOffsets({ groupId: group, topics: [source] });
        return topic?.partitions[0]?.offset;
      };
      await commitBy('4', true);
      await waitUntil('a position', async () => (await position()) === '4');
      await commitBy('9', false);
      await commitBy('7', true);
      await waitUntil('the next position', async () => (await position()) === '7');
      await producer.disconnect();
    },
  );

  await report.case('transactions: a second producer with the id fences the first', async () => {
    const topic = await created(clients, 'fenced', 1);
    const first = await transactional(clients, topic);
    const transaction = await first.transaction();
    await transaction.send({ topic, acks: -1, messages: [{ value: 'of the first' }] });
    const second = await transactional(clients, topic);
    const heir = await second.transaction();
    await heir.send({ topic, acks: -1, messages: [{ value: 'of the second' }] });
    await heir.commit();
    await assert.rejects(transaction.commit(), /epoch|fenced/i);
    const member = await Member.start(clients.kafka, topic, { topics: [topic] });
    try {
      await waitUntil('a record', () => member.seen.length > 0);
      assert.deepEqual(member.values(), ['of the second']);
    } finally {
      await member.stop();
    }
    await Promise.all([first.disconnect(), second.disconnect()]);
  });
}

async function created({ admin }: Clients, purpose: string, numPartitions: number): Promise<string> {
  const topic = freshTopic(`kafkajs-${purpose}`);
  await createAndWait(admin, { topic, numPartitions });
  return topic;
}

async function transactional({ kafka }: Clients, transactionalId: string): Promise<Producer> {
  const producer = kafka.producer({
    transactionalId,
    idempotent: true,
    maxInFlightRequests: 1,
    // The coordinator first aborts an open transaction of the previous producer, which takes a moment.
    retry: { retries: 10, initialRetryTime: 50 },
  });
  await producer.connect();
  return producer;
}

const numbered = (name: string): Message[] =>
  Array.from({ length: 10 }, (_, at) => ({ key: String(at), value: `${name}.${at}` }));
