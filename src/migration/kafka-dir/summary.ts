import type { MetadataRecord } from '../../metadata/records';
import { counted } from '../../text/counted';

/** By the kind of metadata record. */
export const SECURITY_NOUNS: Readonly<Record<string, string>> = {
  acl: 'ACL',
  'scram-credential': 'SCRAM credential',
  quota: 'quota',
  token: 'delegation token',
};

/** For the last line of an import or export: `2 ACLs`, `1 quota`. */
export const securityCounts = (records: readonly MetadataRecord[]): readonly string[] =>
  Object.entries(SECURITY_NOUNS).flatMap(([kind, noun]) => {
    const { length } = records.filter((record) => record.kind === kind);
    return length === 0 ? [] : [counted(length, noun)];
  });
