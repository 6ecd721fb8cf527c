import { Budget, INLINE_STEPS } from '../../../src/schema/budget';
import { findMessage, messagesOf } from '../../../src/schema/message-names';
import { protobufFormat } from '../../../src/schema/protobuf/schema';

test('a message is found by its full name or an unambiguous end of it', () => {
  const text = 'syntax = "proto3"; package shop; message Item {} message Order { message Item {} }';
  const budget = new Budget(INLINE_STEPS);
  const schema = protobufFormat.parse({ text, references: [] }, { isNew: false, budget });
  const messages = messagesOf((indexes) => schema.codec(indexes, budget));
  expect(['shop.Item', 'Order.Item', 'Item', 'Bill'].map((name) => findMessage(messages, name))).toEqual([
    [0],
    [1, 0],
    'shop.Item, shop.Order.Item',
    'shop.Item, shop.Order, shop.Order.Item',
  ]);
});
