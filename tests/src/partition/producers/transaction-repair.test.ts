import { TransactionRepair } from '../../../../src/partition/producers/transaction-repair';
import { logOf } from '../../migration/common/source';

test.each([
  ['0:a/7 1:b', 2, [0]],
  ['0:a/7 1:COMMIT/7 2:b/7 3:c/8', 4, [2, 3]],
  ['0:a/7 2:b/7', 3, [0]],
  ['0:a/7 1:_/8', 2, [0]],
  ['0:a/7 1:ABORT/7', 2, []],
  ['0:a/7 2:b/8', 3, [2]],
  ['0:a/7 1:_ 2:b', 3, []],
  ['0:a/7', 2, []],
])('the log "%s" up to offset %i proves that transactions are open from %j', (log, endOffset, expected) => {
  const repair = new TransactionRepair({ open: [], aborted: [] }, endOffset);
  for (const batch of logOf(log)) repair.visit(batch);
  expect(repair.result().open.map(({ firstOffset }) => firstOffset)).toEqual(expected);
});
