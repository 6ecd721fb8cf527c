/** Reads passwords from the terminal or a file, because command lines are visible in the process list. */

import { readFileSync } from 'node:fs';
import { decodeText } from '../../text/encoding';
import { ArgumentError, tell } from './output';

/** @param path  `-` is standard input. @throws ArgumentError */
export function passwordIn(option: string, path: string): string {
  let text: string;
  try {
    text = decodeText(readFileSync(path === '-' ? process.stdin.fd : path));
  } catch (error) {
    throw new ArgumentError(`${option} ${path}: ${(error as Error).message}`);
  }
  if (text.includes('\0')) throw new ArgumentError(`${option} ${path}: the file is not UTF-8 text`);
  const password = text.replace(/^[\r\n]+|[\r\n]+$/g, '');
  if (password === '') throw new ArgumentError(`${option} ${path}: the password is empty`);
  return password;
}

/** Prompts for a password without echoing it. @throws ArgumentError  if nothing is typed */
export async function typedPassword(
  request: string,
  input: Pick<typeof process.stdin, 'setRawMode' | 'on' | 'off' | 'resume' | 'pause'>,
): Promise<string> {
  tell(request);
  // Raw mode disables echo, line editing and signals.
  input.setRawMode(true);
  const typed = await new Promise<string | null>((resolve) => {
    let text = '';
    const take = (chunk: Buffer | string): void => {
      for (const letter of String(chunk)) {
        if (letter === '\r' || letter === '\n' || letter === '\x04') return end(text);
        if (letter === '\x03') return end(null);
        text = letter === '\x7f' || letter === '\b' ? [...text].slice(0, -1).join('') : text + letter;
      }
    };
    const end = (result: string | null): void => {
      input.off('data', take);
      resolve(result);
    };
    input.on('data', take);
    input.resume();
  });
  input.setRawMode(false);
  input.pause();
  tell('\n');
  if (!typed) throw new ArgumentError('No password was entered');
  return typed;
}
