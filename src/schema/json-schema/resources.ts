/** Finds what a `$ref` points to, within a schema and its registered references. Nothing is ever fetched. */
import type { Budget } from '../budget';
import { isJsonArray, isJsonObject, type JsonObject, type JsonValue } from '../json';
import { type Draft, newResource, type Resource } from './node';

/** The base of a document without an `$id`. */
export const DEFAULT_BASE_URI = 'schema:/';

const METASCHEMA =
  /^https?:\/\/json-schema\.org\/(?:draft-0([467])|draft\/(2019)-09|draft\/(2020)-12)\/(?:schema|meta\/[a-z-]+)(?:#|$)/;

/** The draft whose metaschema has this URI. */
export function draftOfUri(uri: JsonValue | undefined): Draft | null {
  if (typeof uri === 'string' && /^https?:\/\/json-schema\.org\/schema#?$/.test(uri)) return 4;
  const match = typeof uri === 'string' ? METASCHEMA.exec(uri) : null;
  return match === null ? null : (Number(match[1] ?? match[2] ?? match[3]) as Draft);
}

/** Their values are data, in which `$id` means nothing. */
const DATA_KEYWORDS: ReadonlySet<string> = new Set(['const', 'enum', 'default', 'examples']);
/** The keys of their values are names, not keywords. */
const MAP_KEYWORDS: ReadonlySet<string> = new Set([
  'properties',
  'patternProperties',
  'definitions',
  '$defs',
  'dependencies',
  'dependentSchemas',
]);

export interface Location {
  readonly json: JsonValue;
  /** The innermost resource that contains the value, or that it starts. */
  readonly resource: Resource;
}

function splitFragment(reference: string): readonly [address: string, fragment: string] {
  const at = reference.indexOf('#');
  return at < 0 ? [reference, ''] : [reference.slice(0, at), reference.slice(at + 1)];
}

/** Text that is no valid percent-encoding stays as it is. */
function decodeFragment(fragment: string): string {
  try {
    return decodeURIComponent(fragment);
  } catch {
    return fragment;
  }
}

export class Resources {
  /** Schemas with `$dynamicAnchor` or `$recursiveAnchor`. */
  readonly dynamicAnchors: (Location & { readonly name: string })[] = [];
  readonly #byUri = new Map<string, Resource>();
  readonly #byName = new Map<string, Resource>();
  readonly #byRoot = new Map<JsonValue, Resource>();
  /** The document that contains a subschema with its own `$id`. */
  readonly #documents = new Map<Resource, Resource>();

  constructor(private readonly budget: Budget) {}

  /** @param draft  Applies if the document names none. */
  addDocument(json: JsonValue, uri: string, draft: Draft): Resource {
    const ownDraft = isJsonObject(json) ? draftOfUri(json.get('$schema')) : null;
    const outer = newResource(uri, ownDraft ?? draft, json);
    this.#index(json, outer);
    return this.resourceOf(json, outer);
  }

  /** Makes a document known under the name that a reference of `parent` gives it. */
  addName(name: string, parent: Resource, document: Resource): void {
    const [address] = splitFragment(name);
    this.addUri(this.resolveUri(address, parent.uri), document);
    if (!this.#byName.has(address)) this.#byName.set(address, document);
  }

  /** The first resource with a URI keeps it. */
  addUri(uri: string, resource: Resource): void {
    if (!this.#byUri.has(uri)) this.#byUri.set(uri, resource);
  }

  /** The resource that `json` starts, or else `outer`. */
  resourceOf(json: JsonValue, outer: Resource): Resource {
    return this.#byRoot.get(json) ?? outer;
  }

  resolveUri(address: string, base: string): string {
    this.budget.spend(60 + address.length + base.length);
    // A name such as `Customer` cannot be resolved against a URN.
    return URL.canParse(address, base) ? new URL(address, base).href : address;
  }

  /** @returns `anchor` is the fragment if that is no JSON pointer. */
  find(reference: string, from: Resource): (Location & { readonly anchor: string | null }) | null {
    this.budget.spend(10 + reference.length);
    const [address, encoded] = splitFragment(reference);
    const resource =
      address === ''
        ? from
        : (this.#byUri.get(this.resolveUri(address, from.uri)) ?? this.#byName.get(address));
    if (resource === undefined) return null;
    const fragment = decodeFragment(encoded);
    if (fragment.startsWith('/')) {
      // Up to draft 7, Confluent follows a bare pointer from the document's root, whatever `$id` surrounds it.
      const document = address === '' && from.draft < 2019 ? this.#documents.get(from) : undefined;
      const found =
        this.#pointedTo(fragment, resource) ?? (document ? this.#pointedTo(fragment, document) : null);
      return found && { ...found, anchor: null };
    }
    const json = fragment === '' ? resource.json : resource.anchors.get(fragment);
    return json === undefined ? null : { json, resource, anchor: fragment };
  }

  /** Like Confluent, also looks for an entry of `$defs` in `definitions`. */
  #pointedTo(pointer: string, root: Resource): Location | null {
    return this.#follow(pointer, root) ?? this.#follow(pointer.replace(/^\/\$defs\//, '/definitions/'), root);
  }

  #follow(pointer: string, root: Resource): Location | null {
    let json: JsonValue | undefined = root.json;
    let resource = root;
    for (const token of pointer.slice(1).split('/')) {
      const key = token.replaceAll('~1', '/').replaceAll('~0', '~');
      if (isJsonObject(json)) json = json.get(key);
      else json = isJsonArray(json) && /^\d+$/.test(key) ? json[Number(key)] : undefined;
      if (json === undefined) return null;
      resource = this.resourceOf(json, resource);
    }
    return { json, resource };
  }

  /** Unknown keywords are searched too, because schemas keep definitions under names such as `components`. */
  #index(json: JsonValue, outer: Resource): void {
    this.budget.spend(1);
    if (isJsonArray(json)) for (const item of json) this.#index(item, outer);
    if (!isJsonObject(json)) return;
    const resource = this.#identify(json, outer);
    for (const [keyword, value] of json) {
      if (MAP_KEYWORDS.has(keyword) && isJsonObject(value)) {
        for (const schema of value.values()) this.#index(schema, resource);
      } else if (!DATA_KEYWORDS.has(keyword)) this.#index(value, resource);
    }
  }

  #identify(json: JsonObject, outer: Resource): Resource {
    this.budget.spend(4);
    const id = json.get(outer.draft === 4 ? 'id' : '$id');
    // Before 2019-09, `$ref` hides the keywords beside it. The root's id is used regardless, as in Confluent.
    const isHidden = outer.draft < 2019 && json.has('$ref') && json !== outer.json;
    let resource = outer;
    if (typeof id === 'string' && !isHidden) {
      const [address, fragment] = splitFragment(id);
      if (address !== '') {
        const draft = draftOfUri(json.get('$schema')) ?? outer.draft;
        resource = newResource(this.resolveUri(address, outer.uri), draft, json);
        this.#byRoot.set(json, resource);
        if (json !== outer.json) this.#documents.set(resource, this.#documents.get(outer) ?? outer);
        this.addUri(resource.uri, resource);
      }
      if (fragment !== '') resource.anchors.set(fragment, json);
    }
    if (resource.draft < 2019) return resource;
    const anchor = json.get('$anchor');
    if (typeof anchor === 'string') resource.anchors.set(anchor, json);
    const name = json.get('$dynamicAnchor');
    if (typeof name === 'string' && name !== '') {
      resource.anchors.set(name, json);
      this.dynamicAnchors.push({ name, json, resource });
    }
    if (resource.draft === 2019 && json === resource.json && json.get('$recursiveAnchor') === true)
      this.dynamicAnchors.push({ name: '', json, resource });
    return resource;
  }
}
