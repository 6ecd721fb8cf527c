/** Finds the version of a subject that a client's schema stands for. */
import type { PrintStyle, SchemaSource } from '../../schema/format';
import { resolveSource } from './sources';
import {
  isSameContent,
  isSameJson,
  normalizeReferences,
  versionProperty,
  withoutVersionProperty,
} from './state/content';
import { RegistryError } from './state/errors';
import { digestOf } from './state/guid';
import type { SchemaContent, StoredSchema, SubjectVersion } from './state/types';
import type { RegistryView } from './state/view';
import type { Work } from './work';

/** Digests of a schema's printed forms. */
interface Forms {
  readonly plain: string;
  readonly normalized: string;
  /** Normalized, with Avro references inlined. */
  readonly resolved: string;
  /** Only for Protobuf. Records name their message by index, so two forms are equal only if these are too. */
  readonly shiftedIndexes: string | undefined;
}

/** A client's schema, parsed and printed. */
export interface Candidate {
  readonly content: SchemaContent;
  readonly source: SchemaSource;
  readonly forms: Forms;
}

export interface Search {
  readonly versions: readonly SubjectVersion[];
  /** A Protobuf descriptor and its text differ until they are normalized; only a look-up equates them. */
  readonly isLookUp: boolean;
  /** The candidate's references are sorted, but stored ones may be in any order. */
  readonly normalize: boolean;
}

function stylesOf({ schemaType, references }: SchemaContent): readonly PrintStyle[] {
  if (schemaType === 'PROTOBUF') return ['plain', 'normalized', 'shifted_indexes'];
  return schemaType === 'AVRO' && references.length > 0
    ? ['plain', 'normalized', 'resolved_normalized']
    : ['plain', 'normalized'];
}

function formsOf(content: SchemaContent, digests: readonly string[]): Forms {
  const digest = (style: PrintStyle): string | undefined => digests[stylesOf(content).indexOf(style)];
  return {
    plain: digest('plain')!,
    normalized: digest('normalized')!,
    resolved: digest('resolved_normalized') ?? digest('normalized')!,
    shiftedIndexes: digest('shifted_indexes'),
  };
}

const NONE_SHIFTED = digestOf('');

/** Some clients that normalize count map entries and others do not, so then no index may depend on them. */
const keepsIndexes = (stored: Forms, sent: Forms, normalize: boolean): boolean =>
  stored.shiftedIndexes === sent.shiftedIndexes && (!normalize || sent.shiftedIndexes === NONE_SHIFTED);

interface PrepareOptions {
  readonly isNew: boolean;
  readonly requiresImports: boolean;
  readonly normalize: boolean;
}

/** @param content  With pinned references. @throws RegistryError  INVALID_SCHEMA */
export async function prepare(
  work: Work,
  content: SchemaContent,
  source: SchemaSource,
  { isNew, requiresImports, normalize }: PrepareOptions,
): Promise<Candidate> {
  const { digests, printed } = await work.run({
    type: content.schemaType,
    source,
    isNew,
    requiresImports,
    style: normalize ? 'normalized' : 'plain',
    digestStyles: stylesOf(content),
    check: null,
  });
  const forms = formsOf(content, digests);
  return {
    content: { ...content, schema: printed! },
    source,
    forms: normalize ? { ...forms, plain: forms.normalized } : forms,
  };
}

/** The highest of the `versions` with exactly this content. Parses nothing. */
export const findExact = (
  content: SchemaContent,
  versions: readonly SubjectVersion[],
): SubjectVersion | null => versions.findLast(({ schema }) => isSameContent(schema, content)) ?? null;

/** A client does not know the version property that the registry added. */
function hasSameMetadata({ metadata }: SchemaContent, { schema, version }: SubjectVersion): boolean {
  const [ours, theirs] = [versionProperty(metadata), versionProperty(schema.metadata)];
  if ((ours === null) === (theirs === null)) return isSameJson(metadata, schema.metadata);
  if (ours !== null && ours !== String(version)) return false;
  return isSameJson(withoutVersionProperty(metadata), withoutVersionProperty(schema.metadata));
}

/**
 * A stored text may have lost details when it was normalized. Its producers must still get its id, because as a new
 * version their schema could be incompatible with later ones, or displace the latest.
 */
async function findLossy(
  work: Work,
  { source }: Candidate,
  versions: readonly SubjectVersion[],
): Promise<SubjectVersion | null> {
  if (versions.length === 0) return null;
  const job = {
    type: 'PROTOBUF',
    source,
    isNew: false,
    style: 'lossy',
    digestStyles: [],
    check: null,
  } as const;
  const { printed } = await work.run(job);
  return versions.find(({ schema }) => schema.schema === printed) ?? null;
}

/**
 * Compares with stored schemas as this registry prints them. That also finds what another registry stored with
 * other spacing, Avro properties in another order, and Avro references that the client has inlined.
 */
export class Matcher {
  /** null for a schema that cannot be parsed. */
  readonly #forms = new WeakMap<StoredSchema, Forms | null>();

  async find(
    state: RegistryView,
    work: Work,
    candidate: Candidate,
    search: Search,
  ): Promise<SubjectVersion | null> {
    const { content, forms } = candidate;
    const { schemaType } = content;
    const mayBeLossy: SubjectVersion[] = [];
    for (const version of search.versions.toReversed()) {
      const { schema } = version;
      if (schema.schemaType !== schemaType || !isSameJson(content.ruleSet, schema.ruleSet)) continue;
      const references = search.normalize ? normalizeReferences(schema.references) : schema.references;
      if (content.references.length > 0 && !isSameJson(content.references, references)) continue;
      if (!hasSameMetadata(content, version)) continue;
      const stored = await this.#formsOf(state, work, schema);
      if (stored === null) continue;
      const ignoresOrder =
        schemaType === 'AVRO' ||
        (schemaType === 'PROTOBUF' && search.isLookUp && keepsIndexes(stored, forms, search.normalize));
      if (stored.plain === forms.plain || (ignoresOrder && stored.normalized === forms.normalized))
        return version;
      if (schemaType === 'AVRO' && stored.resolved === forms.resolved) return version;
      if (schemaType === 'PROTOBUF' && (search.normalize || ignoresOrder)) mayBeLossy.push(version);
    }
    return findLossy(work, candidate, mayBeLossy);
  }

  /** Saves parsing a schema that was just registered. */
  remember(schema: StoredSchema, { forms }: Candidate): void {
    // Otherwise the stored text may have lost its map entries by being normalized.
    if ((forms.shiftedIndexes ?? NONE_SHIFTED) === NONE_SHIFTED) this.#forms.set(schema, forms);
  }

  async #formsOf(state: RegistryView, work: Work, schema: StoredSchema): Promise<Forms | null> {
    const known = this.#forms.get(schema);
    if (known !== undefined) return known;
    let source: SchemaSource;
    try {
      source = resolveSource(state, schema.context, schema);
    } catch (error) {
      if (error instanceof RegistryError) return null;
      throw error;
    }
    const digestStyles = stylesOf(schema);
    const result = await work.attempt({
      type: schema.schemaType,
      source,
      isNew: false,
      style: null,
      digestStyles,
      check: null,
    });
    const forms = result.kind === 'done' ? formsOf(schema, result.digests) : null;
    this.#forms.set(schema, forms);
    return forms;
  }
}
