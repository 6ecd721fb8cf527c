exports.placeOrder = async (kafka, order) => {
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  try {
    await producer.send({ topic: 'orders', messages: [{ value: order }] });
  } finally {
    await producer.disconnect();
  }
};
