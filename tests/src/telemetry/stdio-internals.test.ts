import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { maybeStopBlocking } from '../../../src/telemetry/stdio-internals';
import { unixTest } from '../../support/platform';

unixTest('this Node has the switch', async () => {
  const child = spawn('true');
  expect(maybeStopBlocking(child.stdin)).toBe(true);
  await once(child, 'close');
});

test('a stream without it is left as it is', () => {
  expect([new PassThrough(), { _handle: null }, { _handle: {} }].filter(maybeStopBlocking)).toEqual([]);
});

test('blocking is switched off, and a failure is reported', () => {
  const setBlocking = jest.fn(() => -1);
  expect([maybeStopBlocking({ _handle: { setBlocking } }), setBlocking.mock.calls]).toEqual([
    false,
    [[false]],
  ]);
});
