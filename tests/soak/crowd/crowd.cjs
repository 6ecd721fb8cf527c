/** KafkaJS clients with default settings. clients.ts describes the commands and events. */
const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');
const { Kafka, logLevel } = require('kafkajs');

const ca = readFileSync(process.argv[2]);
/** KafkaJS does not split a call into batches that a default topic accepts. */
const SEND_SIZE_BYTES_MAX = 900_000;

class Client {
  constructor(name, bootstrap, protocol, topic) {
    this.name = name;
    this.topic = topic;
    this.kafka = new Kafka({
      clientId: name,
      brokers: [bootstrap],
      ssl: protocol === 'SSL' && { ca },
      // The only exception: hundreds of clients on one event loop miss the default of a second with any broker.
      connectionTimeout: 30_000,
      logLevel: logLevel.ERROR,
      logCreator: () => (entry) => this.report(`failed ${entry.log.message} ${entry.log.error ?? ''}`),
    });
  }

  async consume() {
    const consumer = this.kafka.consumer({ groupId: this.name });
    await consumer.connect();
    await consumer.subscribe({ topic: this.topic, fromBeginning: true });
    await consumer.run({ eachBatch: async ({ batch }) => this.count(batch.messages) });
    this.report('ready');
  }

  async produce() {
    this.producer = this.kafka.producer();
    await this.producer.connect();
    this.report('ready');
  }

  async send(...args) {
    const [firstKey, count, size] = args.map(Number);
    const value = Buffer.alloc(size);
    const unsent = Array.from({ length: count }, (_, index) => ({ key: String(firstKey + index), value }));
    while (unsent.length > 0) {
      const messages = unsent.splice(0, Math.ceil(SEND_SIZE_BYTES_MAX / size));
      await this.producer.send({ topic: this.topic, messages });
      this.count(messages);
    }
  }

  count(messages) {
    const checksum = messages.reduce((sum, { key, value }) => sum + Number(key) + value.length, 0);
    this.report(`handled ${messages.length} ${checksum}`);
  }

  report(event) {
    console.log(`${this.name} ${event}`);
  }
}

const clients = new Map();
createInterface(process.stdin)
  .on('line', (line) => {
    const [name, command, ...args] = line.split(' ');
    if (!clients.has(name)) clients.set(name, new Client(name, ...args));
    const client = clients.get(name);
    client[command](...args).catch((error) => client.report(`failed ${error}`));
  })
  .on('close', () => process.exit(0));
