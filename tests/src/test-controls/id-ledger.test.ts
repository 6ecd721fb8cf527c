import { IdLedger } from '../../../src/test-controls/id-ledger';

test('the ledger keeps the 10,000 transactional ids that were used last', () => {
  const ledger = new IdLedger();
  const producer = { producerId: 1, producerEpoch: 0, timeoutMs: 1, hasOpenTransaction: false };
  for (let at = 0; at < 11_000; at++) {
    ledger.noteProducer(`${at}`, producer);
    if (at === 5_000) ledger.noteProducer('0', producer);
  }
  ledger.seal();
  expect(['0', '1', '1000', '1001'].filter((id) => ledger.survivor(id))).toEqual(['0', '1001']);
});

const PRODUCER = { producerId: 1, producerEpoch: 0, timeoutMs: 1, hasOpenTransaction: false };

test.each<[string, (() => boolean) | undefined, string[]]>([
  ['by default', undefined, []],
  ['if clients are spared', () => true, ['expired']],
])('the producers that survive the expiry of their ids %s', (_name, survives, expected) => {
  const ledger = new IdLedger(survives);
  const survivors = () => ['expired', 'active', 'later'].filter((id) => ledger.survivor(id));
  for (const id of ['expired', 'active']) ledger.noteProducer(id, PRODUCER);
  ledger.noteExpiry([{ transactionalId: 'expired' }, { transactionalId: 'later' }]);
  ledger.noteProducer('later', PRODUCER);
  expect(survivors()).toEqual(expected);
  ledger.seal();
  expect(survivors()).toHaveLength(3);
});

test('a survivor that the ledger has forgotten can be noted again', () => {
  const ledger = new IdLedger();
  ledger.noteProducer('old', PRODUCER);
  ledger.seal();
  for (let at = 0; at < 11_000; at++) ledger.noteProducer(`${at}`, PRODUCER);
  ledger.noteProducer('old', { ...PRODUCER, producerId: 2 });
  ledger.seal();
  expect(ledger.survivor('old')?.producerId).toBe(2);
});
