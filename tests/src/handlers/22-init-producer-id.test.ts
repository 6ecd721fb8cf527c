import { ErrorCode, InitProducerIdRequest, InitProducerIdResponse } from '../../../protocol';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';
import { committedValues, startTransactionBroker, TransactionalWriter } from '../../support/transactions';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
});

const request = (
  version: number,
  transactionalId: string | null = null,
  extra: { producerId?: number; producerEpoch?: number } = {},
) =>
  broker.request(InitProducerIdRequest, InitProducerIdResponse, version, {
    transactionalId,
    transactionTimeoutMs: 1000,
    ...extra,
  });

test('every version returns a new id at epoch 0, also after a power cut', async () => {
  const ids = new Set<number>();
  for (const version of servedVersions(22)) {
    const response = await request(version);
    expect(response).toMatchObject({ errorCode: 0, producerEpoch: 0 });
    ids.add(response.producerId);
  }
  broker = await broker.restart('power');
  for (let count = 0; count < 3; count++) ids.add((await request(4)).producerId);
  expect(ids.size).toBe(servedVersions(22).length + 3);
});

test('ids are unique across allocated blocks', async () => {
  const client = await broker.connect();
  const ids = new Set<number>();
  for (let count = 0; count < 2_500; count++) {
    broker.broker.services.metadata.allocateProducerId(({ errorCode, producerId }) => {
      if (errorCode === 0) ids.add(producerId);
    });
    if (count % 100 === 0) await request(4);
  }
  expect(ids.size).toBe(2_500);
  client.close();
});

describe('with a transactional id', () => {
  beforeEach(async () => {
    broker = await startTransactionBroker();
    await createTopic(broker, 't');
  });

  test('keeps the producer id and bumps the epoch, in every version and after a power cut', async () => {
    const first = await request(0, 'id');
    expect(first).toMatchObject({ errorCode: 0, producerEpoch: 0 });
    const { producerId } = first;
    for (const version of servedVersions(22).slice(1)) {
      expect(await request(version, 'id')).toMatchObject({
        errorCode: 0,
        producerId,
        producerEpoch: version,
      });
    }
    broker = await broker.restart('power');
    expect(await request(5, 'id')).toMatchObject({ errorCode: 0, producerId, producerEpoch: 6 });
    expect((await request(5, 'other')).producerId).not.toBe(producerId);
  });

  test('fences the previous producer and aborts its open transaction first', async () => {
    const zombie = new TransactionalWriter(broker, 'id', { version: 1 });
    await zombie.init();
    expect(await zombie.write('t', 'a')).toBe('NONE');
    expect((await request(5, 'id')).errorCode).toBe(ErrorCode.CONCURRENT_TRANSACTIONS);
    const heir = new TransactionalWriter(broker, 'id', { version: 1 });
    expect(await heir.init()).toBe('NONE');
    expect(heir).toMatchObject({ producerId: zombie.producerId, producerEpoch: 2 });
    expect(await zombie.commit()).toBe('PRODUCER_FENCED');
    expect(await zombie.produce('t', 'b')).toBe('INVALID_PRODUCER_EPOCH');
    expect(await committedValues(broker, 't')).toBe(' | 2');
  });

  test('bumps the epoch of the current producer once, even if it retries (KIP-360)', async () => {
    const present = await request(3, 'id');
    for (let times = 0; times < 2; times++) {
      expect(await request(3, 'id', present)).toMatchObject({ errorCode: 0, producerEpoch: 1 });
    }
    expect(await request(3, 'id')).toMatchObject({ producerEpoch: 2 });
    expect((await request(4, 'id', present)).errorCode).toBe(ErrorCode.PRODUCER_FENCED);
    expect((await request(3, 'id', present)).errorCode).toBe(ErrorCode.INVALID_PRODUCER_EPOCH);
    expect((await request(4, 'id', { producerId: 77, producerEpoch: 0 })).errorCode).toBe(
      ErrorCode.PRODUCER_FENCED,
    );
  });

  test.each([0, -1, 900_001])('refuses a timeout of %i ms', async (transactionTimeoutMs) => {
    const body = { transactionalId: 'id', transactionTimeoutMs };
    expect(await broker.request(InitProducerIdRequest, InitProducerIdResponse, 4, body)).toMatchObject({
      errorCode: ErrorCode.INVALID_TRANSACTION_TIMEOUT,
      producerId: -1,
    });
  });

  test('is NOT_COORDINATOR before the first FindCoordinator', async () => {
    expect((await request(4, 'id')).errorCode).toBe(0);
    broker = await startSimulatedBroker();
    expect((await request(4, 'id')).errorCode).toBe(ErrorCode.NOT_COORDINATOR);
  });
});

test('a producer id without an epoch is INVALID_REQUEST', async () => {
  expect(await request(3, null, { producerId: 5 })).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST });
});

test('an empty transactional id is INVALID_REQUEST', async () => {
  expect(await request(4, '')).toMatchObject({
    errorCode: ErrorCode.INVALID_REQUEST,
    producerId: -1,
    producerEpoch: -1,
  });
});
