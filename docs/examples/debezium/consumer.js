// Keeps a copy of the table in rows.jsonl. A real service would write to its database instead.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { SchemaRegistry, SchemaType } from '@kafkajs/confluent-schema-registry';
import avro from 'avsc';
import { Kafka } from 'kafkajs';

// Debezium's ts_ns exceeds 2^53, which the default decoder rejects. This type reads every long as a BigInt.
const long = avro.types.LongType.__with({
  fromBuffer: (bytes) => bytes.readBigInt64LE(),
  toBuffer: (value) => Buffer.from(BigInt64Array.of(value).buffer),
  fromJSON: BigInt,
  toJSON: Number,
  isValid: (value) => typeof value === 'bigint',
  compare: (left, right) => Math.sign(Number(left - right)),
});
const typeHook = (schema) => (schema === 'long' || schema.type === 'long' ? long : undefined);
const registry = new SchemaRegistry({ host: 'http://localhost:8081' }, { [SchemaType.AVRO]: { typeHook } });

const lines = existsSync('rows.jsonl') ? readFileSync('rows.jsonl', 'utf8').split('\n').filter(Boolean) : [];
const rows = new Map(lines.map((line) => JSON.parse(line)).map((row) => [row.id, row]));

function save() {
  const sorted = [...rows.values()].sort((left, right) => left.id - right.id);
  const bigIntAsText = (_name, value) => (typeof value === 'bigint' ? String(value) : value);
  writeFileSync('rows.tmp', sorted.map((row) => `${JSON.stringify(row, bigIntAsText)}\n`).join(''));
  renameSync('rows.tmp', 'rows.jsonl');
}

const kafka = new Kafka({ brokers: (process.env.PYRALOG_BOOTSTRAP ?? 'localhost:9092').split(',') });
// Only the connector may create the topic, because it knows the right settings.
const consumer = kafka.consumer({ groupId: 'stock-copy', allowAutoTopicCreation: false });
await consumer.subscribe({ topic: 'shop.public.stock', fromBeginning: true });
await consumer.run({
  async eachMessage({ message }) {
    const { id } = JSON.parse(message.key);
    // The tombstone that follows a deletion has no value.
    const row = message.value && (await registry.decode(message.value)).after;
    if (row) rows.set(id, row);
    else rows.delete(id);
    save();
  },
});

// A consumer that leaves its group lets the next one start without waiting for a timeout.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => consumer.disconnect().finally(process.exit));
