/** The applications with kafkajs. They follow the commands that runtimes.ts describes. */
const { createInterface } = require('node:readline');
const { setTimeout: delay } = require('node:timers/promises');
const { Kafka } = require('kafkajs');

function startApplication(name, bootstrap) {
  const kafka = new Kafka({
    brokers: bootstrap.split(','),
    logCreator:
      () =>
      ({ log }) =>
        console.error(name, log.message, log.error ?? ''),
  });
  const fail = (client) => (error) => console.log(name, 'failed', `${client}: ${error}`);
  const paused = new Set();
  let resumeCount = 0;

  async function eachMessage({ heartbeat, message }) {
    const value = String(message.value);
    console.log(name, 'received', value);
    if (value.startsWith('pause')) paused.add(value);
    while (resumeCount < paused.size) {
      await delay(50);
      // kafkajs sends no heartbeats in the background.
      await heartbeat();
    }
  }

  const consumer = kafka.consumer({ groupId: name });
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    if (!payload.restart) fail('consumer')(payload.error);
  });
  consumer
    .connect()
    .then(() => consumer.subscribe({ topic: name }))
    .then(() => consumer.run({ eachMessage }))
    .catch(fail('consumer'));
  const producer = kafka.producer();
  const connected = producer.connect();
  return {
    send(value) {
      connected.then(() => producer.send({ topic: name, messages: [{ value }] })).catch(fail('producer'));
    },
    resume: () => resumeCount++,
  };
}

const applications = new Map();
createInterface(process.stdin)
  .on('line', (line) => {
    const [name = '', command, ...args] = line.split(' ');
    if (command === 'start') applications.set(name, startApplication(name, args[1]));
    else if (command === 'send') applications.get(name).send(args[0]);
    else applications.get(name).resume();
  })
  .on('close', () => process.exit());
