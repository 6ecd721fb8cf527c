/** The data of the registry. All of it is plain JSON, in the spelling of the `_schemas` topic. */
import type { SchemaType } from '../../../schema/format';

export interface SchemaReference {
  /** An Avro full name, an import path or a `$ref`. */
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface SchemaMetadata {
  readonly tags?: Readonly<Record<string, readonly string[]>> | undefined;
  readonly properties?: Readonly<Record<string, string>> | undefined;
  readonly sensitive?: readonly string[] | undefined;
}

/** The registry stores rules; clients run them. */
export interface Rule {
  readonly name: string;
  readonly doc?: string | undefined;
  readonly kind: string;
  readonly mode: string;
  readonly type?: string | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly params?: Readonly<Record<string, string>> | undefined;
  readonly expr?: string | undefined;
  readonly onSuccess?: string | undefined;
  readonly onFailure?: string | undefined;
  readonly disabled: boolean;
}

export interface RuleSet {
  readonly migrationRules?: readonly Rule[] | undefined;
  readonly domainRules?: readonly Rule[] | undefined;
  readonly encodingRules?: readonly Rule[] | undefined;
  readonly enableAt?: string | undefined;
}

/** What identifies a schema: equal content has one id in a context. */
export interface SchemaContent {
  readonly schemaType: SchemaType;
  readonly schema: string;
  readonly references: readonly SchemaReference[];
  readonly metadata: SchemaMetadata | null;
  readonly ruleSet: RuleSet | null;
}

/** A schema with its id. Immutable, and shared by all versions that have the id. */
export interface StoredSchema extends SchemaContent {
  /** `.` or `.name`. */
  readonly context: string;
  readonly id: number;
  readonly guid: string;
}

export interface SubjectVersion {
  /** Qualified (`:.context:name`) outside the default context. */
  readonly subject: string;
  readonly version: number;
  readonly schema: StoredSchema;
  /** Soft-deleted. */
  readonly isDeleted: boolean;
  /** null if the record has none. */
  readonly timestampMs: number | null;
}

export const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const;
export type CompatibilityLevel = (typeof COMPATIBILITY_LEVELS)[number];

export const MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT', 'FORWARD'] as const;
export type Mode = (typeof MODES)[number];

export interface SubjectConfig {
  readonly alias?: string | undefined;
  /** Stored for clients; there is no registry of encryption keys. */
  readonly aliasForDeks?: string | undefined;
  readonly normalize?: boolean | undefined;
  readonly validateFields?: boolean | undefined;
  readonly validateNewSchemas?: boolean | undefined;
  readonly validateRules?: boolean | undefined;
  readonly compatibilityLevel?: CompatibilityLevel | undefined;
  readonly compatibilityPolicy?: 'STRICT' | 'LENIENT' | undefined;
  readonly compatibilityGroup?: string | undefined;
  readonly defaultMetadata?: SchemaMetadata | undefined;
  readonly overrideMetadata?: SchemaMetadata | undefined;
  readonly defaultRuleSet?: RuleSet | undefined;
  readonly overrideRuleSet?: RuleSet | undefined;
}

/** One record of `_schemas`. A null value is a tombstone. */
export interface SchemasRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}
