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
