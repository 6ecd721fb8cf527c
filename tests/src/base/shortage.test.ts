import { isShortage } from '../../../src/base/shortage';

test('only a lack of descriptors, memory or threads is a shortage', () => {
  const passing = ['EMFILE', 'ENFILE', 'ENOMEM', 'EAGAIN', 'ERR_WORKER_INIT_FAILED'];
  const others = ['EIO', 'ENOSPC', 'ERR_WORKER_OUT_OF_MEMORY', 'toString', ['EMFILE'], undefined];
  expect([...passing, ...others].filter((code) => isShortage({ code }))).toEqual(passing);
  expect(isShortage(null)).toBe(false);
});
