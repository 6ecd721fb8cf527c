import { buildBatch, compareRecords, haveSameRecordBytes, type NewRecord } from '../../../protocol/batch';

const bytes = (text: string | null) => (text === null ? null : Buffer.from(text));
const record = (key: string | null, value: string | null, header?: string): NewRecord => ({
  timestamp: 1,
  key: bytes(key),
  value: bytes(value),
  headers: header === undefined ? [] : [{ key: 'h', value: bytes(header) }],
});

function compared(produced: NewRecord[], stored: NewRecord[]): [string, boolean] {
  const batches = [buildBatch({ records: produced }), buildBatch({ records: stored })] as const;
  const steps = compareRecords(...batches, null);
  for (let next = steps.next(); ; next = steps.next())
    if (next.done === true) return [next.value, haveSameRecordBytes(...batches)];
}

test('records differ in any key, value or header, and null is not empty', () => {
  const records = [
    record(null, 'v'),
    record('', 'v'),
    record('v', ''),
    record('v', null),
    record('k', 'v'),
    record('k', 'w'),
    record('k', 'v', 'x'),
    record('k', 'v', 'y'),
  ];
  for (const one of records)
    for (const other of records)
      expect(compared([records[0]!, one], [records[0]!, other])).toEqual(
        one === other ? ['same', true] : ['different', false],
      );
});

test('timestamps do not count', () => {
  const [a, b] = [record('a', '1'), record('b', '2')];
  expect(compared([a, { ...b, timestamp: 1_000_000 }], [a, b])).toEqual(['same', false]);
});

test('a batch that is the beginning of the other one decides nothing', () => {
  const [a, b] = [record('a', '1'), record('b', '2')];
  expect([compared([a], [a, b]), compared([a, b], [a])]).toEqual(Array(2).fill(['undecided', false]));
});
