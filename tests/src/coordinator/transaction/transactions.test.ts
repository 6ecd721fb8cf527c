/** Transactions as clients see them, over a whole broker. */
import { createTopic } from '../../../support/topics';
import { committedValues, startTransactionBroker, TransactionalWriter } from '../../../support/transactions';

describe.each([1, 2] as const)('transaction version %i', (version) => {
  test('a reader of committed data sees a transaction when it is committed, and never an aborted one', async () => {
    const broker = await startTransactionBroker();
    await createTopic(broker, 't');
    const writer = new TransactionalWriter(broker, 'id', { version });
    expect(await writer.init()).toBe('NONE');
    expect(await writer.write('t', 'a b')).toBe('NONE');
    expect(await writer.write('t', 'c')).toBe('NONE');
    expect(await committedValues(broker, 't')).toBe(' | 0');
    expect(await writer.commit()).toBe('NONE');
    expect(await writer.write('t', 'd')).toBe('NONE');
    expect(await committedValues(broker, 't')).toBe('a b c | 4');
    expect(await writer.abort()).toBe('NONE');
    expect(await writer.write('t', 'e')).toBe('NONE');
    expect(await writer.commit()).toBe('NONE');
    expect(await committedValues(broker, 't')).toBe('a b c e | 8');
  });
});
