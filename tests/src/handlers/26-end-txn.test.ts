import { EndTxnRequest, EndTxnResponse, errorName } from '../../../protocol';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';
import { committedValues, startTransactionBroker, TransactionalWriter } from '../../support/transactions';

let broker: SimulatedBroker;
beforeAll(async () => {
  broker = await startTransactionBroker();
  await createTopic(broker, 't');
});

async function end(
  { transactionalId }: TransactionalWriter,
  version: number,
  producer: { readonly producerId: number; readonly producerEpoch: number },
  committed = true,
) {
  const { producerEpoch, producerId } = producer;
  const body = { transactionalId, producerId, producerEpoch, committed };
  const response = await broker.request(EndTxnRequest, EndTxnResponse, version, body);
  return { error: errorName(response.errorCode), epoch: response.producerEpoch, id: response.producerId };
}

test('the same decision can be retried, the opposite one is refused', async () => {
  for (const version of servedVersions(26).filter((one) => one < 5)) {
    const writer = new TransactionalWriter(broker, `plain-${version}`, { version: 1 });
    await writer.init();
    expect((await end(writer, version, writer)).error).toBe('INVALID_TXN_STATE');
    await writer.write('t', `v${version}`);
    expect(await end(writer, version, writer)).toEqual({ error: 'NONE', epoch: -1, id: -1 });
    expect((await end(writer, version, writer)).error).toBe('NONE');
    expect((await end(writer, version, writer, false)).error).toBe('INVALID_TXN_STATE');
    const fenced = { ...writer, producerEpoch: 9 };
    expect((await end(writer, version, fenced)).error).toBe(
      version < 2 ? 'INVALID_PRODUCER_EPOCH' : 'PRODUCER_FENCED',
    );
  }
  expect(await committedValues(broker, 't')).toMatch(/^v0 v1 v2 v3 v4 \|/);
});

test('version 5 bumps the epoch with each transaction, and a retry gets the same result', async () => {
  const writer = new TransactionalWriter(broker, 'bumped');
  await writer.init();
  const id = writer.producerId;
  const begun = { producerId: id, producerEpoch: 0 };
  await writer.write('t', 'x');
  for (let times = 0; times < 2; times++) {
    expect(await end(writer, 5, begun)).toEqual({ error: 'NONE', epoch: 1, id });
  }
  expect((await end(writer, 5, begun, false)).error).toBe('INVALID_TXN_STATE');
  // An empty transaction can be aborted.
  expect(await end(writer, 5, { ...begun, producerEpoch: 1 }, false)).toEqual({
    error: 'NONE',
    epoch: 2,
    id,
  });
  expect((await end(writer, 5, { ...begun, producerEpoch: 2 })).error).toBe('INVALID_TXN_STATE');
  expect((await end(writer, 5, begun)).error).toBe('PRODUCER_FENCED');
});

test('refuses an unknown and an empty transactional id', async () => {
  const outsider = new TransactionalWriter(broker, 'stranger');
  expect((await end(outsider, 5, { producerId: 0, producerEpoch: 0 })).error).toBe(
    'INVALID_PRODUCER_ID_MAPPING',
  );
  const nobody = new TransactionalWriter(broker, '');
  expect((await end(nobody, 4, { producerId: 0, producerEpoch: 0 })).error).toBe('INVALID_REQUEST');
});
