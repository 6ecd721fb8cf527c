/** The client settings of a tool. Each is applied, rejected, or named in a warning. */
import { unappliedSettings, unappliedWarning } from '../../../client/unapplied-settings';
import { JavaError } from '../java/errors';
import { CONFIG_EXCEPTION, readSettings, type Settings } from './connect';
import type { ParsedOptions } from './options';
import { logLine, type Terminal } from './terminal';

const SOURCE = 'org.apache.kafka.common.config.AbstractConfig';

/** As in Kafka's tools, the command line replaces the bootstrap addresses. */
const connectionKeys: readonly string[] = ['bootstrap.servers', 'bootstrap.controllers', 'client.id'];

/** @param appliedKeys  What the tool applies besides the settings of its connection. */
export function warnOfUnapplied(
  settings: Settings,
  appliedKeys: readonly string[],
  terminal: Terminal,
): void {
  const names = unappliedSettings(settings, [...connectionKeys, ...appliedKeys]);
  if (names.length > 0) terminal.tell(logLine('WARN', unappliedWarning(names), SOURCE));
}

/** Reads `--command-config` for an admin tool. @throws JavaError */
export async function adminSettings(
  options: ParsedOptions,
  terminal: Terminal,
  appliedKeys: readonly string[] = ['request.timeout.ms', 'default.api.timeout.ms'],
): Promise<Settings> {
  const settings = await readSettings(options.text('command-config'));
  warnOfUnapplied(settings, appliedKeys, terminal);
  return settings;
}

/** The first choice is the default. @throws JavaError */
export function choiceOf<T extends string>(settings: Settings, key: string, choices: readonly T[]): T {
  const value = settings.get(key)?.trim() ?? choices[0];
  const choice = choices.find((one) => one === value?.toLowerCase());
  if (choice !== undefined) return choice;
  throw new JavaError(
    CONFIG_EXCEPTION,
    `Invalid value ${value} for configuration ${key}: String must be one of: ${choices.join(', ')}`,
  );
}

/** A boolean setting that is true by default. @throws JavaError */
export const isEnabled = (settings: Settings, key: string): boolean =>
  choiceOf(settings, key, ['true', 'false']) === 'true';
