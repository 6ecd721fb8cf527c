import { EventEmitter } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { passwordIn, typedPassword } from '../../../../src/cli/commands/passwords';

// The questions are of no interest here.
beforeAll(() => void jest.spyOn(process.stderr, 'write').mockReturnValue(true));
afterAll(() => jest.restoreAllMocks());

/** A terminal on which `keys` are pressed, one after the other. */
function terminalWith(keys: readonly string[]) {
  const terminal = new EventEmitter() as EventEmitter & { isRaw: boolean };
  terminal.isRaw = false;
  return Object.assign(terminal, {
    setRawMode: (isRaw: boolean) => Object.assign(terminal, { isRaw }),
    resume: () => {
      for (const key of keys) terminal.emit('data', key);
    },
    pause: () => terminal,
  });
}

test.each([
  ['a line', ['s', 'e', 'c', 'ret', '\r']],
  ['corrections', ['sex', '\x7f', 'cret\n']],
])('a password is typed as %s', async (_, keys) => {
  const terminal = terminalWith(keys);
  expect(await typedPassword('Password: ', terminal as never)).toBe('secret');
  expect(terminal).toMatchObject({ isRaw: false });
  expect(terminal.listenerCount('data')).toBe(0);
});

test('without a password nothing is done', async () => {
  for (const keys of [['\r'], ['secret\x03']])
    await expect(typedPassword('Password: ', terminalWith(keys) as never)).rejects.toThrow('No password');
});

test('a password in a file ends before the end of its line', () => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-passwords-'));
  const file = join(folder, 'password');
  writeFileSync(file, ' my secret \r\n');
  expect(passwordIn('--password-file', file)).toBe(' my secret ');
  writeFileSync(file, '\ufeffsecret\r\n');
  expect(passwordIn('--password-file', file)).toBe('secret');
  writeFileSync(file, '\ufeffsecret\r\n', 'utf16le');
  expect(passwordIn('--password-file', file)).toBe('secret');
  writeFileSync(file, 'größe\n\n', 'latin1');
  expect(() => passwordIn('--password-file', file)).toThrow('line 1: the text is neither UTF-8 nor UTF-16');
  writeFileSync(file, '\n');
  expect(() => passwordIn('--password-file', file)).toThrow(`--password-file ${file}: the password is empty`);
  rmSync(folder, { recursive: true });
  expect(() => passwordIn('--password-file', file)).toThrow('ENOENT');
});
