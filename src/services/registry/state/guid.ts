/** A schema's GUID is an MD5 hash of its content, written as a UUID. Clients compute the same value. */
import { createHash } from 'node:crypto';
import { formatGuid } from '../../../schema/framing';
import { rulesOf } from './content';
import { sortedEntries } from './fields';
import type { SchemaContent } from './types';

export function guidOf({ schema, references, metadata, ruleSet }: SchemaContent): string {
  const hash = createHash('md5').update(schema);
  for (const { name, subject, version } of references) {
    const versionBytes = Buffer.alloc(4);
    versionBytes.writeInt32BE(version);
    hash.update(name).update(subject).update(versionBytes);
  }
  const add = (...parts: readonly unknown[]) => hash.update(parts.flat(3).join(''));
  if (metadata !== null)
    add('\x01', sortedEntries(metadata.tags), sortedEntries(metadata.properties), metadata.sensitive);
  if (ruleSet !== null) {
    add('\x01');
    for (const rule of rulesOf(ruleSet)) {
      add(rule.name, rule.doc, rule.kind, rule.mode, rule.type, rule.tags, sortedEntries(rule.params));
      add(rule.expr, rule.onSuccess, rule.onFailure, rule.disabled ? '\x01' : '');
    }
    add(ruleSet.enableAt);
  }
  return formatGuid(hash.digest('hex'));
}

/** Accepts upper case and missing hyphens. null if the text is not a GUID. */
export function normalizeGuid(text: string): string | null {
  const hex = text.replaceAll('-', '').toLowerCase();
  return /^[0-9a-f]{32}$/.test(hex) ? formatGuid(hex) : null;
}

/** A collision-resistant stand-in for a text. */
export const digestOf = (text: string): string => createHash('sha256').update(text).digest('base64');
