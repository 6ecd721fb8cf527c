import fs from 'node:fs';
import { ownersFiles } from '../../../../src/host/node/owners-files';
import { certificatePath, certificateText } from '../../../support/certificates';
import { waitUntil } from '../../../support/wait';

test('a limited read returns a file up to the limit, and rejects a larger one', () => {
  const [path, text] = [certificatePath('ca'), certificateText('ca')];
  expect(ownersFiles.read(path, text.length).toString()).toBe(text);
  expect(() => ownersFiles.read(path, text.length - 1)).toThrow(/larger than/);
});

(process.platform === 'linux' ? test : test.skip)('the limit holds for a file that reports no size', () => {
  expect(() => ownersFiles.read('/proc/self/status', 10)).toThrow('it is larger than 10 bytes');
});

test('a change is reported only when there is a descriptor to read the file', async () => {
  const watchFile = jest.spyOn(fs, 'watchFile').mockReturnValue(undefined as never);
  const changed = jest.fn();
  const stop = ownersFiles.watch(certificatePath('ca'), changed);
  const onLook = watchFile.mock.calls[0]!.at(-1) as unknown as (now: object, before: object) => void;
  jest.spyOn(fs, 'openSync').mockImplementationOnce(() => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  });
  onLook({ ino: 2 }, { ino: 1 });
  jest.restoreAllMocks();
  expect(changed).not.toHaveBeenCalled();
  await waitUntil('the change', () => changed.mock.calls.length === 1);
  stop();
});
