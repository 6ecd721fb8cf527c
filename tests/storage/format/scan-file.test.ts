import { readScanPosition, writeScanPosition } from '../../../storage/format/scan-file';
import { readSmallFile, replaceSmallFile } from '../../../storage/format/small-file';
import { memoryDisk, TOPIC } from '../store-fixture';

const POSITION = { topicId: TOPIC, partition: 3, fromIndex: 70, endIndex: 900 };
/** Version 1 of the file. These bytes must stay readable. */
const GOLDEN = Buffer.concat([
  Buffer.from('5059534301000000', 'hex'),
  Buffer.from(
    '{"topicId":"6f1c2f6e-5f0d-4f6c-9a54-1b0f8c1d2e3f","partition":3,"fromIndex":70,"endIndex":900}',
  ),
  Buffer.from('8aaa2e9f', 'hex'),
]);

test.each([
  ['the golden copy gives its position', GOLDEN, POSITION],
  ['a damaged copy gives none', Buffer.from(GOLDEN).fill('0', 20, 21), null],
])('%s', (_, bytes, expected) => {
  const { disk, queue } = memoryDisk();
  const read = jest.fn();
  replaceSmallFile(disk, { path: 'scan', temporaryPath: 'scan.new' }, bytes, () =>
    readScanPosition(disk, read),
  );
  queue.settle();
  expect(read.mock.calls).toEqual([[expected]]);
});

test('a position is stored as in the golden copy', () => {
  const { disk, queue } = memoryDisk();
  const read = jest.fn();
  writeScanPosition(disk, POSITION, () => readSmallFile(disk, 'scan', read));
  queue.settle();
  expect(read.mock.calls).toEqual([[null, GOLDEN]]);
});
