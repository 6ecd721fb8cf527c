/**
 * Option spellings of Kafka's tools. Most are aliases; these are the ones that map to a positional argument
 * here, such as `--topic orders`.
 */
const namingOptions: Readonly<Record<string, string>> = {
  produce: '--topic',
  consume: '--topic',
  ...Object.fromEntries(
    ['describe', 'create', 'delete', 'alter', 'add-partitions', 'trim'].map((what) => [
      `topic ${what}`,
      '--topic',
    ]),
  ),
  ...Object.fromEntries(['describe', 'delete', 'seek'].map((what) => [`group ${what}`, '--group'])),
};

/** Turns `consume --topic orders` into `consume orders`. */
export function withoutNamingOptions(args: readonly string[]): readonly string[] {
  const option = namingOptions[args[0]!] ?? namingOptions[args.slice(0, 2).join(' ')];
  if (option === undefined) return args;
  const others: string[] = [];
  const names: string[] = [];
  for (let at = 0; at < args.length; at++) {
    const word = args[at]!;
    if (word === '--') return [...others, ...names, ...args.slice(at)];
    if (word.startsWith(`${option}=`)) names.push(word.slice(option.length + 1));
    else if (word === option) names.push(...args.slice(++at, at + 1));
    else others.push(word);
  }
  return [...others, ...names];
}
