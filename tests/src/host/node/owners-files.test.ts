import { ownersFiles } from '../../../../src/host/node/owners-files';
import { certificatePath, certificateText } from '../../../support/certificates';

test('a limited read returns a file up to the limit, and rejects a larger one', () => {
  const [path, text] = [certificatePath('ca'), certificateText('ca')];
  expect(ownersFiles.read(path, text.length).toString()).toBe(text);
  expect(() => ownersFiles.read(path, text.length - 1)).toThrow(/larger than/);
});

(process.platform === 'linux' ? test : test.skip)('the limit holds for a file that reports no size', () => {
  expect(() => ownersFiles.read('/proc/self/status', 10)).toThrow('it is larger than 10 bytes');
});
