import { type InputOf, ListTransactionsRequest, ListTransactionsResponse } from '../../../protocol';
import { startWithAuthorizer } from '../../support/acls';
import { elapse } from '../../support/memory-client';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';
import { createTopic } from '../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../support/transactions';

let broker: SimulatedBroker;
let producerId: number;
beforeAll(async () => {
  broker = await startTransactionBroker();
  await createTopic(broker, 't');
  const idle = new TransactionalWriter(broker, 'idle-1');
  await idle.init();
  const busy = new TransactionalWriter(broker, 'busy-2');
  await busy.init();
  await busy.write('t', 'a');
  ({ producerId } = busy);
  await elapse(broker.world, 100);
});

async function list(version: number, filter: Partial<InputOf<typeof ListTransactionsRequest>> = {}) {
  const body = { stateFilters: [], producerIdFilters: [], ...filter };
  const response = await broker.request(ListTransactionsRequest, ListTransactionsResponse, version, body);
  const listed = response.transactionStates.map(
    ({ transactionState, transactionalId }) => `${transactionalId} ${transactionState}`,
  );
  return [response.errorCode, ...response.unknownStateFilters, ...listed.sort()];
}

test('every version applies all filters', async () => {
  for (const version of servedVersions(66)) {
    expect(await list(version)).toEqual([0, 'busy-2 Ongoing', 'idle-1 Empty']);
    expect(await list(version, { stateFilters: ['Empty'] })).toEqual([0, 'idle-1 Empty']);
    expect(await list(version, { stateFilters: ['nonsense'] })).toEqual([0, 'nonsense']);
    expect(await list(version, { producerIdFilters: [producerId] })).toEqual([0, 'busy-2 Ongoing']);
  }
  expect(await list(1, { durationFilter: 50, stateFilters: ['Ongoing'] })).toEqual([0, 'busy-2 Ongoing']);
  expect(await list(1, { durationFilter: 3_600_000, stateFilters: ['Ongoing'] })).toEqual([0]);
});

test('a pattern must match the whole id, and be valid', async () => {
  expect(await list(2, { transactionalIdPattern: 'busy.*' })).toEqual([0, 'busy-2 Ongoing']);
  expect(await list(2, { transactionalIdPattern: 'busy' })).toEqual([0]);
  expect(await list(2, { transactionalIdPattern: '' })).toHaveLength(3);
  expect(await list(2, { transactionalIdPattern: '(' })).toEqual([128]);
});

test('a pattern that would backtrack is matched in linear time, and a large one is rejected', async () => {
  const writer = new TransactionalWriter(broker, `${'a'.repeat(60)}!`);
  await writer.init();
  expect(await list(2, { transactionalIdPattern: '(a+)+' })).toEqual([0]);
  expect(await list(2, { transactionalIdPattern: '(a+)+!' })).toEqual([0, `${'a'.repeat(60)}! Empty`]);
  expect(await list(2, { transactionalIdPattern: '.{1000}'.repeat(100) })).toEqual([128]);
});

test('a pattern may have lookarounds and back references, unless they are too expensive', async () => {
  expect(await list(2, { transactionalIdPattern: '(?=busy).*' })).toEqual([0, 'busy-2 Ongoing']);
  await new TransactionalWriter(broker, `${'b'.repeat(60)}!`).init();
  expect(await list(2, { transactionalIdPattern: '(b+)\\1!' })).toEqual([0, `${'b'.repeat(60)}! Empty`]);
  expect(await list(2, { transactionalIdPattern: '(?!x)(b+)+' })).toEqual([128]);
});

test('a pattern that needs several turns finds all ids', async () => {
  const ids = [1, 2, 3].map((number) => `${'x'.repeat(1_000)}${number}`);
  for (const id of ids) await new TransactionalWriter(broker, id).init();
  expect(await list(2, { transactionalIdPattern: 'x{1000}[13]' })).toEqual([
    0,
    `${ids[0]} Empty`,
    `${ids[2]} Empty`,
  ]);
});

test('the cost of a pattern does not reveal ids that the client may not describe', async () => {
  const {
    asAlice,
    asBob,
    broker: secured,
  } = await startWithAuthorizer({ 'transaction.state.log.num.partitions': '1' });
  const transactionalId = 'x'.repeat(3_000);
  await asBob(10, 3, { key: transactionalId, keyType: 1 });
  await elapse(secured.world, 1_000);
  expect(await asBob(22, 1, { transactionalId, transactionTimeoutMs: 60_000 })).toMatchObject({
    errorCode: 0,
  });
  const request = { stateFilters: [], producerIdFilters: [], transactionalIdPattern: 'x{1000}' };
  expect(await asBob(66, 2, request)).toMatchObject({ errorCode: 128 });
  expect(await asAlice(66, 2, request)).toMatchObject({ errorCode: 0, transactionStates: [] });
  const backtracking = { ...request, transactionalIdPattern: '(?=x)(x+)+y' };
  expect(await asBob(66, 2, backtracking)).toMatchObject({ errorCode: 128 });
  expect(await asAlice(66, 2, backtracking)).toMatchObject({ errorCode: 0, transactionStates: [] });
});
