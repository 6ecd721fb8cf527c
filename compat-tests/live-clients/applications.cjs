/** The applications in Node. They follow the commands that runtimes.ts describes. */
const { createRequire } = require('node:module');
const { createInterface } = require('node:readline');
const { setTimeout: delay } = require('node:timers/promises');

const [library = 'kafkajs', folder] = process.argv.slice(2);
const installed = (name) => createRequire(`${folder}/`)(name);

class Application {
  #paused = new Set();
  #resumeCount = 0;

  constructor(name) {
    this.name = name;
  }

  failureOf(client) {
    return (error) => console.log(this.name, 'failed', `${client}: ${error}`);
  }

  async handle(bytes, whilePaused) {
    const value = String(bytes);
    console.log(this.name, 'received', value);
    if (value.startsWith('pause')) this.#paused.add(value);
    while (this.#resumeCount < this.#paused.size) {
      await delay(50);
      await whilePaused?.();
    }
  }

  resume() {
    this.#resumeCount++;
  }
}

/** Confluent's client has the same methods as KafkaJS. */
function runLikeKafkaJs(application, consumer, producer) {
  const topic = application.name;
  consumer
    .connect()
    .then(() => consumer.subscribe({ topic }))
    // KafkaJS sends no heartbeats in the background.
    .then(() => consumer.run({ eachMessage: ({ heartbeat, message }) => application.handle(message.value, heartbeat) }))
    .catch(application.failureOf('consumer'));
  const connected = producer.connect();
  return (value) => connected.then(() => producer.send({ topic, messages: [{ value }] }));
}

/** Each starts a consumer and a producer, and returns the function that sends a value. */
const libraries = {
  kafkajs(application, brokers) {
    const { name } = application;
    const logCreator =
      () =>
      ({ log }) =>
        console.error(name, log.message, log.error ?? '');
    const kafka = new (require('kafkajs').Kafka)({ brokers, logCreator });
    const consumer = kafka.consumer({ groupId: name });
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      if (!payload.restart) application.failureOf('consumer')(payload.error);
    });
    return runLikeKafkaJs(application, consumer, kafka.producer());
  },

  confluent(application, brokers) {
    const { Kafka, logLevel } = installed('@confluentinc/kafka-javascript').KafkaJS;
    const kafka = new Kafka({ kafkaJS: { brokers, logLevel: logLevel.NOTHING } });
    return runLikeKafkaJs(application, kafka.consumer({ kafkaJS: { groupId: application.name } }), kafka.producer());
  },

  /** It commits each record by hand. A stream ends if its broker is away for some seconds, so the application opens another. */
  platformatic(application, bootstrapBrokers) {
    const { Consumer, Producer } = installed('@platformatic/kafka');
    const { name } = application;
    const options = { clientId: name, bootstrapBrokers };
    async function consume() {
      const consumer = new Consumer({ ...options, groupId: name }).on('error', console.error);
      try {
        const from = { mode: 'committed', fallbackMode: 'earliest' };
        for await (const message of await consumer.consume({ topics: [name], autocommit: false, ...from })) {
          await application.handle(message.value);
          await message.commit().catch((error) => {
            const isOutOfRange = error.findBy?.('apiId', 'OFFSET_OUT_OF_RANGE');
            if (isOutOfRange && !String(message.value).startsWith('pause')) application.failureOf('commit')(error);
          });
        }
      } catch (error) {
        console.error(name, error.message);
      }
      await consumer.close(true).catch(console.error);
      setTimeout(consume, 100);
    }
    consume();
    const producer = new Producer(options);
    return (value) => producer.send({ messages: [{ topic: name, value: Buffer.from(value) }] });
  },
};

function start(application, brokers) {
  const send = libraries[library](application, brokers);
  return {
    send: (value) => send(value).catch(application.failureOf('producer')),
    resume: () => application.resume(),
  };
}

const applications = new Map();
createInterface(process.stdin)
  .on('line', (line) => {
    const [name = '', command, ...args] = line.split(' ');
    if (command === 'start') applications.set(name, start(new Application(name), args[1].split(',')));
    else if (command === 'send') applications.get(name).send(args[0]);
    else applications.get(name).resume();
  })
  .on('close', () => process.exit());
