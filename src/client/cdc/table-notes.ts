/** What the records of each database cannot reveal. Unlike a warning, a note does not mean that anything was found. */

const FLATTENED =
  'Debezium has flattened these rows, so they reflect no TRUNCATE, and no DELETE if the transform drops deletions.';
const TRUNCATE = 'Debezium skips TRUNCATE by default, so truncated rows may still be shown.';
const DROPPED =
  'Debezium does not report a dropped or renamed collection, so its documents may still be shown.';
const CASCADES: ReadonlyMap<string, string> = new Map([
  ['mysql', 'MySQL may not log what a foreign key deletes or updates by CASCADE.'],
  ['mariadb', 'MariaDB does not log what a foreign key deletes or updates by CASCADE.'],
]);

/** @param connector  Debezium's name for the kind of database; empty if it is unknown. */
export function noteOn(
  connector: string,
  { isFlattened, mayLackTruncate }: { readonly isFlattened: boolean; readonly mayLackTruncate: boolean },
): string | null {
  if (connector === 'mongodb') return DROPPED;
  const sentences = [isFlattened ? FLATTENED : mayLackTruncate && TRUNCATE, CASCADES.get(connector)];
  return sentences.filter(Boolean).join(' ') || null;
}
