/** Permissions that involve other subjects than the one in the path. */
import type { SchemaInput } from '../schemas';
import { contextOf, referencedSubject } from '../state/names';
import type { SubjectVersion } from '../state/types';
import { type Call, forbidden } from './call';

/** A response can reveal the referenced schemas, so the caller must be allowed to read them. */
export function authorizeReferences(call: Call, subject: string, { references = [] }: SchemaInput): void {
  const context = contextOf(subject);
  for (const name of new Set(references.map((each) => referencedSubject(context, each.subject))))
    call.require('read', name);
}

/** The first of the versions whose subject the caller may read. */
export function readableAmong(call: Call, holders: readonly SubjectVersion[], name: string): SubjectVersion {
  const found = holders.find(({ subject }) => call.access.sees('read', subject));
  if (found !== undefined) return found;
  // Logs the denial; the response names no subject.
  call.access.may('read', holders[0]!.subject);
  throw forbidden(call.access, 'read', `any subject of schema ${name}`);
}
