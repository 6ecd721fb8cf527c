/** The registry as validation, the HTTP API and seeds use it. `Registry` (registry.ts) implements it. */
import type { SchemaSource, SchemaType } from '../../schema/format';
import type { LoadedSchema } from '../../schema/loaded-schema';
import type { RuleSet, SchemaMetadata, SchemaReference, StoredSchema, SubjectVersion } from './state/types';
import type { RegistryView } from './state/view';

/** A schema as a client sends it. */
export interface SchemaInput {
  readonly schema: string;
  /** Default: AVRO. */
  readonly schemaType?: SchemaType | undefined;
  readonly references?: readonly SchemaReference[] | undefined;
  readonly metadata?: SchemaMetadata | undefined;
  readonly ruleSet?: RuleSet | undefined;
  readonly id?: number | undefined;
  readonly version?: number | undefined;
}

/** @param hasAccepted  Whether the subject has accepted a schema since. */
export type OnRejected = (subject: string, error: Error, hasAccepted?: () => boolean) => void;

export interface RegisterOptions {
  /** Default: the subject's config. */
  readonly normalize?: boolean | undefined;
  /** For seed data: applies `id` and `version` as IMPORT mode does, whatever the subject's mode is. */
  readonly isImport?: boolean | undefined;
  /** Gets the error for a schema that is invalid or incompatible. */
  readonly onRejected?: OnRejected | undefined;
}

/**
 * No method checks permissions or follows an alias: subjects come from `authorizedSubject`. All methods may throw a
 * RegistryError; one with a status of 500 is worth a retry.
 */
export interface Schemas {
  /** The committed state, for callers that cannot wait. After a miss, call `catchUp` and look again. */
  readonly state: RegistryView;
  catchUp(): Promise<void>;
  /** Reads `state`. Sorted by context. */
  findGuid(guid: string): readonly StoredSchema[];
  /** Reads `state`, and omits soft-deleted versions. */
  findVersion(subject: string, version: number | 'latest'): SubjectVersion | null;
  /** Catches up, and returns the live version of the subject that has this content. */
  lookUp(subject: string, input: SchemaInput, options?: RegisterOptions): Promise<SubjectVersion | null>;
  /** Returns the existing version if the subject has this content. */
  register(subject: string, input: SchemaInput, options?: RegisterOptions): Promise<SubjectVersion>;
  /** The schema's text with those of its references. */
  sourceOf(schema: StoredSchema): SchemaSource;
  /** Parses on this thread unless that is too costly, and caches the result. @throws RegistryError  INVALID_SCHEMA */
  parse(schema: StoredSchema): Promise<LoadedSchema>;
  /** The cached result of `parse`, if any. */
  parsedIfCached(schema: StoredSchema): LoadedSchema | null;
}
