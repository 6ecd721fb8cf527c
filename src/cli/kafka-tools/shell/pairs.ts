/** Parses `name=value` arguments of `--command-property` and similar options. */
export function pairsOf(args: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    args.map((word) => {
      const equals = word.indexOf('=');
      return equals < 0 ? [word, ''] : [word.slice(0, equals), word.slice(equals + 1)];
    }),
  );
}
