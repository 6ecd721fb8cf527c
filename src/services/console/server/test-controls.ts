/** The test controls as the console offers them. */

import type { TestEndpoint } from '../../admin/test-controls';
import type { Calls, TestState } from './api';
import { isChange } from './change-routes';
import type { Context } from './context';
import { ConsoleError, invalid } from './errors';
import { Input } from './input';
import { shownCommand, type Verb } from './shown-commands';

const POSITIONAL: readonly string[] = ['duration', 'name', 'id'];
const DEFAULT_ADMIN = /^(?:localhost|127\.0\.0\.1):9644$/;
/** Smaller differences between the clocks are noise. */
const MOVED_MS_MIN = 1_000;

export async function testStateOf(tests: TestEndpoint): Promise<TestState> {
  const { failedNodes, frozen, isRecording, time } = (await tests.run('status', {})) as {
    frozen: boolean;
    time: string;
  } & Pick<TestState, 'failedNodes' | 'isRecording'>;
  const movedMs = Date.parse(time) - Date.now();
  const { faults } = (await tests.run('faults', {})) as Pick<TestState, 'faults'>;
  return {
    isFrozen: frozen,
    movedMs: Math.abs(movedMs) < MOVED_MS_MIN ? 0 : movedMs,
    failedNodes,
    isRecording,
    faults,
  };
}

/** @param admin  The host and port by which the browser reached the admin port. */
export async function runTest(
  tests: TestEndpoint | null,
  input: Input,
  context: Context,
  admin: string,
): Promise<Calls['test']['response']> {
  if (tests === null)
    throw new ConsoleError(
      'forbidden',
      'Test controls need --test-controls, no admin.token, and Alter on the cluster; only --test-controls all accepts other machines',
    );
  const name = input.name('command');
  const args = new Input(input.fields.args ?? {}, 'args').fields;
  const result = await tests.run(name, args).catch((error: NodeJS.ErrnoException) => {
    throw error.code === undefined ? error : invalid(error.message);
  });
  const names: string[] = [];
  const options = Object.entries(args).flatMap(([key, value]) => {
    const isPositional =
      POSITIONAL.includes(key) || (!['fault', 'explain'].includes(name) && ['topic', 'node'].includes(key));
    if (isPositional || key === 'recording') {
      names.push(isPositional ? `${value}` : 'FILE');
      return [];
    }
    const option = `--${key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    return value === true ? option : `${option}=${value}`;
  });
  // The page shows the command only after the changes that it offers.
  const shown = `test ${name as Verb<'test'>}` as const;
  if (isChange('test', input.fields)) context.changed(`run ${shownCommand(shown, names, options)}`);
  const connection = DEFAULT_ADMIN.test(admin) ? [] : ['--admin', admin];
  const command = shownCommand(shown, names, [...options, ...connection]);
  return { command, result: result as Record<string, unknown> };
}
