import {
  decodeTermId,
  encodeTermId,
  type TermIds,
  termIdAt,
  termIdsUpTo,
  withTermId,
} from '../../../src/base/term-ids';

const noop = (term: number) => ({ term, index: 10 * term, bytes: encodeTermId(100 + term) });

function idsOf(termCount: number, firstIndex = 1): TermIds {
  let ids: TermIds = [];
  for (let term = 1; term <= termCount; term++)
    ids = withTermId(ids, noop(term), term < termCount ? 1 : firstIndex);
  return ids;
}

test('only a payload of the known version and size has an id', () => {
  expect(Buffer.from(encodeTermId(0x0a0b0c0d)).toString('hex')).toBe('010a0b0c0d');
  const ids = ['010a0b0c0d', '', '020a0b0c0d', '010a0b0c'].map((hex) =>
    decodeTermId(Buffer.from(hex, 'hex')),
  );
  expect(ids).toEqual([0x0a0b0c0d, undefined, undefined, undefined]);
});

test('an entry has the id of the last no-op that has one', () => {
  const ids = withTermId(idsOf(2), { ...noop(3), bytes: Buffer.alloc(0) }, 1);
  expect([9, 10, 19, 20, 30].map((index) => termIdAt(ids, index))).toEqual([undefined, 101, 101, 102, 102]);
  expect([19, 20].map((index) => termIdsUpTo(ids, index).length)).toEqual([1, 2]);
});

test('the id of the entry before the log and 16 earlier ones are kept', () => {
  expect([1, 300, 301].map((firstIndex) => idsOf(40, firstIndex)[0]!.term)).toEqual([1, 13, 14]);
});
