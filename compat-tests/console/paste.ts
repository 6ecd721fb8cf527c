/** Pastes the commands that the console shows into a shell. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { OTHER_PROGRAMS, PYRALOG_COMMANDS } from '../../src/services/console/server/shown-commands';
import { runOk } from '../process';
import type { Tab } from './browser';

/** Runs a command as a user would, in a shell that knows no address. */
export const paste = (command: string, folder = '.'): Promise<string> =>
  runOk('bash', [
    '-c',
    `set -e -o pipefail; pyralog() { '${process.execPath}' '${resolve('dist/pyralog.js')}' "$@"; }; cd '${folder}'; ${command}`,
  ]);

/** Takes the command from the message of the last change. */
export async function shownCommand(tab: Tab, message: string): Promise<string> {
  await tab.sees('.toast', message);
  const command = await tab.page.locator('.toast code').innerText();
  await tab.click('Dismiss');
  return command;
}

const KNOWN: readonly string[] = [...PYRALOG_COMMANDS.map((name) => `pyralog ${name}`), ...OTHER_PROGRAMS];

/** The commands of the console's list that a case must paste. */
export class Checklist {
  readonly #left: Set<string>;

  /** Those for connectors need Connect, so they have a case of their own. */
  constructor(part: 'connectors' | 'others') {
    const isOwn = (name: string): boolean =>
      name.startsWith('pyralog connector ') === (part === 'connectors');
    this.#left = new Set(KNOWN.filter(isOwn));
  }

  /** Fails for a command that is not on the list. */
  tick(line: string): string {
    for (const command of line.split(/ (?:\||&&) /)) {
      const name = KNOWN.find((known) => `${command} `.startsWith(`${known} `));
      assert.ok(name, `The console shows an unknown command: ${command}`);
      this.#left.delete(name);
    }
    return line;
  }

  assertComplete(): void {
    assert.deepEqual([...this.#left], [], `These commands were not pasted: ${[...this.#left].join(', ')}`);
  }
}
