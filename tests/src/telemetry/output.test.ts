// Logs whose reader stands still or whose disk is full: real pipes and files.
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  constants,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  rmSync,
} from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { FileTarget, LogOutput, StreamTarget, standardOutput } from '../../../src/telemetry/output';
import { isLinux, testIf, unixTest } from '../../support/platform';

let work: string;
beforeAll(() => {
  work = mkdtempSync(join(tmpdir(), 'pyralog-log-'));
});
afterAll(() => rmSync(work, { recursive: true, force: true }));

const outputTo = (target: StreamTarget | FileTarget): LogOutput =>
  new LogOutput(target, (lostLines) => `lost ${lostLines}\n`);

unixTest(
  'a pipe that is not read: lines are dropped and counted, and the log goes on when it is read again',
  async () => {
    const path = join(work, 'pipe');
    execFileSync('mkfifo', [path]);
    const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const pipe = new Socket({ fd: openSync(path, 'w'), readable: false, writable: true });
    const output = outputTo(new StreamTarget(pipe));
    const line = `${'x'.repeat(99)}\n`;
    for (let count = 0; count < 50_000; count++) output.write(line);
    expect(pipe.writableLength).toBeLessThan(2 ** 20 + 100);
    let text = '';
    const chunk = Buffer.alloc(65_536);
    const read = (): void => {
      try {
        text += chunk.toString('latin1', 0, readSync(reader, chunk));
      } catch (error) {
        expect(error).toMatchObject({ code: 'EAGAIN' });
      }
    };
    while (!text.includes('lost')) {
      read();
      await new Promise((turn) => setImmediate(turn));
    }
    output.write('later\n');
    while (!text.includes('later')) {
      read();
      await new Promise((turn) => setImmediate(turn));
    }
    const lines = text.split('\n');
    expect(lines.slice(-3)).toEqual([`lost ${50_000 - (lines.length - 3)}`, 'later', '']);
    pipe.destroy();
    closeSync(reader);
  },
);

unixTest('a reader that has gone ends the log and nothing else', async () => {
  const path = join(work, 'gone');
  execFileSync('mkfifo', [path]);
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const pipe = new Socket({ fd: openSync(path, 'w'), readable: false, writable: true });
  closeSync(reader);
  const target = new StreamTarget(pipe);
  const output = outputTo(target);
  const closed = new Promise((close) => pipe.once('close', close));
  output.write('a\n');
  await closed;
  output.write('b\n');
  await new Promise<void>((done) => target.whenWritten(done));
});

// The device of Linux that is always full.
testIf(isLinux && existsSync('/dev/full'))(
  'a file on a full disk takes lines again when there is room',
  () => {
    const full = openSync('/dev/full', 'w');
    const target = new FileTarget(full);
    const output = outputTo(target);
    output.write('a\n');
    output.write('b\n');
    closeSync(full);
    const path = join(work, 'file');
    // The same descriptor, as the lowest free one.
    expect(openSync(path, 'w')).toBe(full);
    output.write('c\n');
    expect(readFileSync(path, 'utf8')).toBe('lost 2\nc\n');
    closeSync(full);
  },
);

unixTest(
  'standard output is written directly to a file, and through its stream to a terminal or a pipe',
  () => {
    execFileSync('mkfifo', [join(work, 'stdout-pipe')]);
    const queued = ['file', 'terminal', 'pipe'].map((kind) => {
      const fd = openSync(join(work, `stdout-${kind}`), 'w+');
      const setBlocking = jest.fn();
      const stream = Object.assign(new PassThrough(), {
        fd,
        isTTY: kind === 'terminal',
        _handle: { setBlocking },
      });
      const target = standardOutput(stream as unknown as typeof process.stdout);
      closeSync(fd);
      expect(setBlocking.mock.calls).toEqual(kind === 'file' ? [] : [[false]]);
      return target instanceof StreamTarget;
    });
    expect(queued).toEqual([false, true, true]);
  },
);
