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

describe('a watch', () => {
  const path = certificatePath('ca');
  beforeEach(() => void jest.useFakeTimers());
  afterEach(() => {
    jest.restoreAllMocks();
    jest.useRealTimers();
  });

  function watch() {
    const watchFile = jest.spyOn(fs, 'watchFile').mockReturnValue(undefined as never);
    const changed = jest.fn();
    const stop = ownersFiles.watch(path, changed);
    const onLook = watchFile.mock.calls[0]!.at(-1) as unknown as (now: object, before: object) => void;
    return { changed, onLook, stop };
  }

  test.each([
    ['replaced', 1, 2],
    ['unchanged', 0, 1],
    ['deleted', 0, 0],
  ])('reports a file that is %s %i times', (_, count, ino) => {
    const { changed, onLook } = watch();
    onLook({ ino }, { ino: 1 });
    expect(changed).toHaveBeenCalledTimes(count);
  });

  test('has one retry at a time, and leaves nothing behind when it stops', () => {
    const { onLook, stop } = watch();
    const unwatchFile = jest.spyOn(fs, 'unwatchFile');
    for (const ino of [2, 3]) {
      jest.spyOn(fs, 'openSync').mockImplementationOnce(() => {
        throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
      });
      onLook({ ino }, { ino: 1 });
    }
    expect(jest.getTimerCount()).toBe(1);
    stop();
    expect([jest.getTimerCount(), unwatchFile.mock.calls]).toEqual([0, [[path, onLook]]]);
  });
});
