/**
 * Selects the items that a command line names, or all if it names none, without those of `--except NAME,NAME`.
 *
 * @throws Error  if a name is unknown or nothing is left, so that a misspelled name cannot change a run unnoticed.
 */
export function selectByName<Item>(
  items: ReadonlyMap<string, Item>,
  names: readonly string[],
  except: string | undefined,
): readonly Item[] {
  const known = [...items.keys()];
  const excluded = except?.split(',') ?? [];
  const unknown = [...names, ...excluded].find((name) => !items.has(name));
  if (unknown !== undefined) throw new Error(`Unknown name "${unknown}". The names are: ${known.join(', ')}`);
  const selected = (names.length > 0 ? names : known).filter((name) => !excluded.includes(name));
  if (selected.length === 0) throw new Error('Nothing is left to run.');
  return selected.map((name) => items.get(name)!);
}
