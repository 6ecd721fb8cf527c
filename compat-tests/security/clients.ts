import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Kafka, logLevel, Partitioners, type SASLOptions } from 'kafkajs';
import { programOf } from '../go';
import { virtualMachine } from '../jvm';
import { runOk } from '../process';
import { pythonOf } from '../python';
import { sourceFolder } from '../suite';
import { type Attempt, lineOf } from './attempt';

export interface Client {
  readonly name: string;
  /** A mechanism that it does not have. */
  readonly lacks?: string;
  /** `read VALUE` or `failed REASON` for each attempt. */
  make(attempts: readonly Attempt[]): Promise<readonly string[]>;
}

export function clients(): readonly Client[] {
  const folder = sourceFolder('security');
  const go = (name: string) => program(name, programOf('security/go'), [name]);
  const python = (name: string) => program(name, pythonOf('security'), [join(folder, 'client.py'), name]);
  return [
    { name: 'kafkajs', make: (attempts) => Promise.all(attempts.map(withKafkajs)) },
    go('franz-go'),
    go('sarama'),
    { ...go('kafka-go'), lacks: 'OAUTHBEARER' },
    python('librdkafka'),
    python('aiokafka'),
    program('Java', 'java', [...virtualMachine('java'), join(folder, 'Client.java')]),
  ];
}

const program = (name: string, command: string, args: readonly string[]): Client => ({
  name,
  make: async (attempts) => {
    const output = await runOk(command, args, { input: attempts.map(lineOf).join(''), timeoutMs: 240_000 });
    return output.split('\n').filter((line) => /^(read|failed) /.test(line));
  },
});

async function withKafkajs(attempt: Attempt): Promise<string> {
  const { authority, bootstrap, certificate, mechanism, protocol, secret, topic, user } = attempt;
  const own = certificate === '' ? {} : { key: readFileSync(certificate), cert: readFileSync(certificate) };
  const sasl = {
    mechanism: mechanism.toLowerCase(),
    username: user,
    password: secret,
    oauthBearerProvider: async () => ({ value: secret }),
  } as SASLOptions;
  const kafka = new Kafka({
    brokers: [bootstrap],
    ssl: protocol !== 'SASL_PLAINTEXT' && { ca: readFileSync(authority), ...own },
    ...(mechanism === '' ? {} : { sasl }),
    connectionTimeout: 30_000,
    logLevel: logLevel.NOTHING,
  });
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    retry: { retries: 0 },
  });
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  try {
    await producer.connect();
    await producer.send({ topic, messages: [{ value: topic }] });
    await consumer.subscribe({ topic, fromBeginning: true });
    return await new Promise((read, failed) => {
      consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || failed(payload.error));
      consumer.run({ eachMessage: async ({ message }) => read(`read ${message.value}`) }).catch(failed);
    });
  } catch (error) {
    return `failed ${error}`;
  } finally {
    await Promise.all([producer.disconnect(), consumer.disconnect()]);
  }
}
