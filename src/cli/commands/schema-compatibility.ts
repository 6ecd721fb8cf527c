/** `pyralog schema compatibility`: shows or sets the level of a subject, or the registry's default. */
import type { Argv } from 'yargs';
import { type RegistryClient, RegistryError } from '../../client/registry/registry-client';
import { printable } from '../../text/printable';
import { ArgumentError, jsonText, tell, write } from './output';

const LEVELS: readonly string[] = [
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
  'NONE',
];

export interface CompatibilityArguments {
  readonly subject?: string;
  readonly set?: string;
  readonly json: boolean;
}

export const withCompatibilityOptions = <T>(command: Argv<T>) =>
  command
    .positional('subject', {
      type: 'string',
      describe: 'Subject, for example orders-value',
      defaultDescription: "the registry's default",
    })
    .option('set', {
      choices: LEVELS,
      coerce: (level: unknown) => String(level).toUpperCase(),
      describe: 'Change the level',
    });

const hasText =
  (name: string) =>
  (body: unknown): boolean =>
    typeof (body as Record<string, unknown> | null)?.[name] === 'string';

export async function showOrSetCompatibility(
  client: RegistryClient,
  { json, set, subject }: CompatibilityArguments,
): Promise<unknown> {
  // An unset variable in a script would otherwise change the default of all subjects.
  if (subject === '') throw new ArgumentError('The subject is empty');
  const path = subject === undefined ? '/config' : `/config/${encodeURIComponent(subject)}`;
  if (subject !== undefined)
    await client.versions(subject).catch((error: unknown) => {
      if (!(error instanceof RegistryError && error.errorCode === 40401)) throw error;
      tell(`Warning: subject ${printable(subject)} has no versions yet\n`);
    });
  if (set !== undefined)
    await client.request('PUT', path, {}, { compatibility: set }, hasText('compatibility'));
  const { compatibilityLevel } = await client.request<{ compatibilityLevel: string }>(
    'GET',
    path,
    { defaultToGlobal: true },
    null,
    hasText('compatibilityLevel'),
  );
  return write(
    json
      ? jsonText({ subject: subject ?? null, compatibility: compatibilityLevel })
      : `${printable(`${subject ?? 'Default'}: ${compatibilityLevel}`)}\n`,
  );
}
