/**
 * The content of an entry of kind `logStart`: the first offset that stays readable, as a big-endian float64. One more
 * byte may name the rule that deletes the records. Releases before 0.6.0 did not write it.
 */

/** The position in this list, plus one, is stored. */
const RULES = ['time', 'size', 'cap', 'request', 'mirror'] as const;

/** `retention.ms`, `retention.bytes`, `log.total.retention.bytes`, a DeleteRecords request, or a mirror's source. */
export type DeletionRule = (typeof RULES)[number];

export function encodeLogStart(startOffset: number, rule: DeletionRule | null = null): Buffer {
  const bytes = Buffer.alloc(rule === null ? 8 : 9);
  bytes.writeDoubleBE(startOffset, 0);
  if (rule !== null) bytes[8] = RULES.indexOf(rule) + 1;
  return bytes;
}

export const decodeLogStart = (bytes: Buffer): number => bytes.readDoubleBE(0);

export const deletionRuleOf = (bytes: Buffer): DeletionRule | null => RULES[(bytes[8] ?? 0) - 1] ?? null;
