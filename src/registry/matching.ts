/** Finds the version of a subject that a client's schema stands for. */
import type { PrintStyle, SchemaSource } from '../schema/format';
import { resolveSource } from './sources';
import { isSameJson, versionProperty, withoutVersionProperty } from './state/content';
import { RegistryError } from './state/errors';
import { digestOf } from './state/guid';
import { contextOf } from './state/names';
import { schemasWithContent } from './state/register';
import type { SchemaContent, StoredSchema, SubjectVersion } from './state/types';
import type { RegistryView } from './state/view';
import type { Work } from './work';

/** Digests of a schema's printed forms. */
interface Forms {
  readonly plain: string;
  readonly normalized: string;
  readonly resolved: string;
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
}

const stylesOf = ({ schemaType, references }: SchemaContent): readonly PrintStyle[] =>
  schemaType === 'AVRO' && references.length > 0
    ? ['plain', 'normalized', 'resolved']
    : ['plain', 'normalized'];

function formsOf(printed: readonly string[]): Forms {
  const [plain, normalized, resolved] = printed.map(digestOf);
  return { plain: plain!, normalized: normalized!, resolved: resolved ?? plain! };
}

/** @param content  With pinned references. @throws RegistryError  INVALID_SCHEMA */
export async function prepare(
  work: Work,
  content: SchemaContent,
  source: SchemaSource,
  { isNew, normalize }: { readonly isNew: boolean; readonly normalize: boolean },
): Promise<Candidate> {
  const { printed } = await work.run({
    type: content.schemaType,
    source,
    isNew,
    styles: stylesOf(content),
    check: null,
  });
  const forms = formsOf(printed);
  if (!normalize) return { content: { ...content, schema: printed[0]! }, source, forms };
  return {
    content: { ...content, schema: printed[1]! },
    source,
    forms: { ...forms, plain: forms.normalized },
  };
}

/** The highest of the subject's `versions` with exactly this content. Parses nothing. */
export function findExact(
  state: RegistryView,
  subject: string,
  content: SchemaContent,
  versions: readonly SubjectVersion[],
): SubjectVersion | null {
  const ids = schemasWithContent(state, contextOf(subject), content).map(({ id }) => id);
  return ids.length === 0 ? null : (versions.findLast(({ schema }) => ids.includes(schema.id)) ?? null);
}

/** A client does not know the version property that the registry added. */
function hasSameMetadata({ metadata }: SchemaContent, { schema, version }: SubjectVersion): boolean {
  const [ours, theirs] = [versionProperty(metadata), versionProperty(schema.metadata)];
  if ((ours === null) === (theirs === null)) return isSameJson(metadata, schema.metadata);
  if (ours !== null && ours !== String(version)) return false;
  return isSameJson(withoutVersionProperty(metadata), withoutVersionProperty(schema.metadata));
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
    for (const version of search.versions.toReversed()) {
      const { schema } = version;
      if (schema.schemaType !== schemaType || !isSameJson(content.ruleSet, schema.ruleSet)) continue;
      if (content.references.length > 0 && !isSameJson(content.references, schema.references)) continue;
      if (!hasSameMetadata(content, version)) continue;
      const stored = await this.#formsOf(state, work, schema);
      if (stored === null) continue;
      const ignoresOrder = schemaType === 'AVRO' || (schemaType === 'PROTOBUF' && search.isLookUp);
      if (stored.plain === forms.plain || (ignoresOrder && stored.normalized === forms.normalized))
        return version;
      if (schemaType === 'AVRO' && stored.resolved === forms.resolved) return version;
    }
    return null;
  }

  /** Saves parsing a schema that was just registered. */
  remember(schema: StoredSchema, { forms }: Candidate): void {
    this.#forms.set(schema, forms);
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
    const styles = stylesOf(schema);
    const result = await work.attempt({ type: schema.schemaType, source, isNew: false, styles, check: null });
    const forms = result.kind === 'done' ? formsOf(result.printed) : null;
    this.#forms.set(schema, forms);
    return forms;
  }
}
