/** The cases for clients that run in this process. Their records travel through KafkaJS. */
import assert from 'node:assert/strict';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { waitUntil } from '../../tests/support/wait';
import type { Report } from '../report';
import { freshTopic } from '../suite';
import { FORMATS, type Format, type Scenario } from './schemas';

/** Each call uses a new client, so that no cache hides the registry. */
export interface NodeClient {
  readonly name: string;
  /** Registers the version, counted from 0, and its reference. */
  serialize(format: Format, version: number, record: object): Promise<Buffer>;
  deserialize(format: Format, topic: string, value: Buffer): Promise<unknown>;
}

export const kafkaOf = (bootstrap: string): Kafka =>
  new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING });

async function readValues(kafka: Kafka, topic: string, count: number): Promise<Buffer[]> {
  const values: Buffer[] = [];
  const consumer = kafka.consumer({ groupId: freshTopic('registry-group'), maxWaitTimeInMs: 100 });
  await consumer.connect();
  try {
    await consumer.subscribe({ topics: [topic], fromBeginning: true });
    await consumer.run({ eachMessage: async ({ message }) => void values.push(message.value!) });
    await waitUntil(`${count} records in ${topic}`, () => values.length >= count);
    return values;
  } finally {
    await consumer.disconnect();
  }
}

export async function runNodeClient(client: NodeClient, scenario: Scenario, report: Report): Promise<void> {
  const { records, registryUrl } = scenario;
  const kafka = kafkaOf(scenario.bootstrap);
  const read = async (format: Format, topic: string): Promise<void> => {
    const values = await readValues(kafka, topic, records.length);
    const decoded = await Promise.all(values.map((value) => client.deserialize(format, topic, value)));
    assert.deepEqual(JSON.parse(JSON.stringify(decoded)), records);
  };
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  for (const format of FORMATS) {
    const topic = scenario.topics[format];
    const title = (text: string): string => `${client.name}, ${format}, ${text}`;
    await report.case(title('two versions with a reference are registered, written and read'), async () => {
      for (const [version, record] of records.entries())
        await producer.send({
          topic,
          messages: [{ value: await client.serialize(format, version, record) }],
        });
      await read(format, topic);
      assert.deepEqual(await (await fetch(`${registryUrl}/subjects/${topic}-value/versions`)).json(), [1, 2]);
    });
    await report.case(title('an incompatible version is rejected'), () =>
      assert.rejects(client.serialize(format, 2, { ...records[1], name: 1.5 }), { status: 409 }),
    );
    if (scenario.otherTopics[format].length === 0) continue;
    await report.case(title('the records of other clients are read'), async () => {
      for (const other of scenario.otherTopics[format]) await read(format, other);
    });
  }
  await producer.disconnect();
}
