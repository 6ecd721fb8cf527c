import { parseInitialFeatures } from '../../../src/config/initial-features';

test('each feature can start at any level up to its highest', () => {
  expect(parseInitialFeatures(null).size).toBe(0);
  expect(Object.fromEntries(parseInitialFeatures('group.version=0,share.version=2'))).toEqual({
    'group.version': 0,
    'share.version': 2,
  });
});

test.each(['group.version', 'group.version=-1', 'group.version=2', 'unknown=0'])(
  '%s is refused with the valid levels',
  (text) => {
    expect(() => parseInitialFeatures(text)).toThrow(`${text} is not one of transaction.version=0 to 2`);
  },
);
