import { isLoopback } from '../../../src/base/loopback';

test.each(['127.0.0.1', '127.3.2.1', '::ffff:127.0.0.1', '::1', 'localhost'])('%s is loopback', (host) => {
  expect(isLoopback(host)).toBe(true);
});

test.each(['', '0.0.0.0', '::', '10.127.0.1', 'fe80::1', '127.0.0.1.example', 'localhost.example'])(
  '"%s" is not loopback',
  (host) => {
    expect(isLoopback(host)).toBe(false);
  },
);
