/** The demo's sample data. A record depends only on its number and its time, so every run shows the same shop. */
import type { NewRecord } from '../../protocol/batch';
import { frame } from '../schema/framing';

export const ORDER_SCHEMA_ID = 1;
export const ORDER_SCHEMA = {
  title: 'Order',
  type: 'object',
  properties: {
    id: { type: 'integer' },
    country: { type: 'string' },
    product: { type: 'string' },
    quantity: { type: 'integer', minimum: 1 },
  },
  required: ['id', 'country', 'product', 'quantity'],
  additionalProperties: false,
};

const COUNTRIES: readonly string[] = ['DE', 'US', 'JP', 'BR', 'FR', 'US', 'IN'];
const PRODUCTS: readonly string[] = ['shirt', 'socks', 'cap', 'scarf', 'boots'];
const FULL_STOCK = 100;

const json = (value: object): Buffer => Buffer.from(JSON.stringify(value));
const inTurn = (values: readonly string[], index: number): string => values[index % values.length]!;

export function order(index: number, timestamp: number): NewRecord {
  const value = {
    id: index + 1,
    country: inTurn(COUNTRIES, index),
    product: inTurn(PRODUCTS, index),
    quantity: (index % 3) + 1,
  };
  return {
    timestamp,
    key: Buffer.from(`customer-${index % 23}`),
    value: frame(ORDER_SCHEMA_ID, null, json(value)),
    headers: [{ key: 'channel', value: Buffer.from(inTurn(['web', 'app'], index)) }],
  };
}

/** An event in Debezium's format. Each product is inserted, and then sells out and is restocked at its own pace. */
export function stockChange(index: number, timestamp: number): NewRecord {
  const id = (index % PRODUCTS.length) + 1;
  const round = Math.floor(index / PRODUCTS.length);
  const rowAfter = (rounds: number): object => ({
    id,
    product: inTurn(PRODUCTS, index),
    available: FULL_STOCK - ((rounds * id) % FULL_STOCK),
  });
  const event = {
    before: round === 0 ? null : rowAfter(round - 1),
    after: rowAfter(round),
    source: { connector: 'postgresql', db: 'shop', schema: 'public', table: 'stock', ts_ms: timestamp },
    op: round === 0 ? 'c' : 'u',
  };
  return { timestamp, key: json({ id }), value: json(event) };
}
