/** Options whose value is empty, as it is when a shell variable is unset. */

/**
 * Leaves out those that would remove a protection: an empty `--test-controls` would turn the controls on, and `--tls=` would
 * turn off the TLS that other options or a file ask for.
 */
export function withoutEmptyOptions(
  args: readonly string[],
  warn: (message: string) => void,
): readonly string[] {
  const isStart = args[0] === 'start';
  const option = isStart ? '--test-controls' : '--tls';
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  // `--tls` is a flag, so an empty word after it is not its value.
  const isPair = (at: number): boolean => isStart && args[at] === option && args[at + 1] === '';
  const kept = args.filter(
    (word, at) => at > end || !(word === `${option}=` || isPair(at) || isPair(at - 1)),
  );
  if (kept.length < args.length) warn(`${option} has an empty value, and is ignored`);
  return kept;
}

/** What an empty value means for the options that scripts may leave empty on purpose. */
export const emptyMeanings: ReadonlyMap<string, string> = new Map([
  ['command-config', 'so no security settings are read from a file'],
]);
