exports.placeOrder = async (kafka, order) => {
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  try {
    await producer.send({ topic: 'orders', messages: [{ value: order }] });
  } finally {
    await producer.disconnect();
  }
};

exports.startShipping = async (kafka, ship) => {
  const consumer = kafka.consumer({ groupId: 'shipping', maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({ eachMessage: async ({ message }) => ship(String(message.value)) });
  return consumer;
};
