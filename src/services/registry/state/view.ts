/** Reads of the registry's state. Subjects are qualified and normalised (see `names.ts`). */
import type { StoredSchema, SubjectConfig, SubjectVersion } from './types';

export interface RegistryView {
  /** Grows with every applied record. Comparable only within one state object. */
  readonly revision: number;
  /** An estimate of the memory in use. */
  readonly sizeBytes: number;
  /** Also returns a schema whose versions are all soft-deleted. */
  schemaById(context: string, id: number): StoredSchema | null;
  /** In all contexts, oldest first. */
  schemasByGuid(guid: string): readonly StoredSchema[];
  /** The versions that have this id, including soft-deleted ones. */
  versionsById(context: string, id: number): readonly SubjectVersion[];
  /** In ascending order, including soft-deleted ones. Valid until the next record is applied. */
  versions(subject: string): readonly SubjectVersion[];
  version(subject: string, version: number): SubjectVersion | null;
  /** The highest version that is not soft-deleted. */
  latest(subject: string): SubjectVersion | null;
  /** Unsorted, including subjects whose versions are all soft-deleted. */
  subjects(): Iterable<string>;
  /** The same, sorted. Valid until the next record is applied. */
  sortedSubjects(): readonly string[];
  /** The versions that refer to this one, including soft-deleted ones. */
  referrers(subject: string, version: number): readonly SubjectVersion[];
  /** Sorted, including the default context `.`. */
  contexts(): readonly string[];
  /** The highest id that was ever issued in the context; 0 if none. */
  maxId(context: string): number;
  /** The record of exactly this scope: a subject, a context (`:.name:`), or null for the default context. */
  config(scope: string | null): SubjectConfig | null;
  configs(): Iterable<readonly [scope: string | null, config: SubjectConfig]>;
  mode(scope: string | null): string | null;
}
