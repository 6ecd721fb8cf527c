/** Turns a schema's text and its references into a graph of nodes, in time proportional to their size. */
import { type Budget, checkDepth } from '../budget';
import { SchemaError } from '../errors';
import type { SchemaSource } from '../format';
import { isJsonObject, type JsonObject, JsonSyntaxError, type JsonValue, parseJson } from '../json';
import { readKeywords } from './keywords';
import { FALSE_SCHEMA, newResource, type Reference, type Resource, SchemaNode, TRUE_SCHEMA } from './node';
import { Pattern } from './pattern';
import { DEFAULT_BASE_URI, draftOfUri, Resources } from './resources';
import { clip } from './values';

const STEPS_PER_SCHEMA = 100;
const PATH_LENGTH_MAX = 300;

/** Stands for a metaschema, which is known without being registered. Only the type of a value is checked. */
const METASCHEMA: Readonly<SchemaNode> = Object.assign(new SchemaNode(new Map(), newResource('', 7, true)), {
  types: ['object', 'boolean'] as const,
});

/** @throws SchemaError, LimitError */
export const loadSchema = (source: SchemaSource, isNew: boolean, budget: Budget): SchemaNode =>
  new Loader(isNew, budget).load(source);

class Loader {
  readonly #resources: Resources;
  readonly #documents = new Map<SchemaSource, Resource>();
  readonly #nodes = new Map<JsonObject, SchemaNode>();
  /** Generated schemas repeat one long pattern for each date or UUID. */
  readonly #patterns = new Map<string, Pattern>();
  /** Nodes whose keywords have not been read. A list instead of recursion, since references form long chains. */
  readonly #pending: { readonly node: SchemaNode; readonly json: JsonObject; readonly path: string }[] = [];

  constructor(
    private readonly isNew: boolean,
    private readonly budget: Budget,
  ) {
    this.#resources = new Resources(budget);
  }

  load(source: SchemaSource): SchemaNode {
    const json = this.#parse(source.text, 'the schema');
    const document = this.#resources.addDocument(json, DEFAULT_BASE_URI, 7);
    this.#addReferences(source, document, 1);
    for (const { json: anchored, name, resource } of this.#resources.dynamicAnchors)
      resource.dynamicAnchors.set(name, this.#nodeOf(anchored as JsonObject, resource, `#${name}`));
    const root = this.#nodeOf(json, document, '#');
    // The list grows meanwhile.
    for (const { node, json: keywords, path } of this.#pending) this.#read(node, keywords, path);
    return root;
  }

  #parse(text: string, what: string): JsonObject | boolean {
    let json: JsonValue;
    try {
      json = parseJson(text, this.budget, { allowsNonFinite: true, allowsTrailingText: true });
    } catch (error) {
      throw error instanceof JsonSyntaxError
        ? new SchemaError(`${what} is not JSON: ${error.message}`)
        : error;
    }
    if (typeof json === 'boolean' || isJsonObject(json)) return json;
    throw new SchemaError(`${what} must be a JSON object or a boolean`);
  }

  #addReferences({ references }: SchemaSource, parent: Resource, depth: number): void {
    if (references.length > 0) checkDepth(depth, 'the chain of references');
    const added: [SchemaSource, Resource][] = [];
    for (const { name, source } of references) {
      let document = this.#documents.get(source);
      if (document === undefined) {
        const json = this.#parse(source.text, `the reference ${clip(name)}`);
        document = this.#resources.addDocument(
          json,
          this.#resources.resolveUri(name, parent.uri),
          parent.draft,
        );
        this.#documents.set(source, document);
        added.push([source, document]);
      }
      this.#resources.addName(name, parent, document);
    }
    // A schema's own names take precedence over those of its references.
    for (const [source, document] of added) this.#addReferences(source, document, depth + 1);
  }

  #nodeOf(json: JsonObject | boolean, outer: Resource, path: string): SchemaNode {
    this.budget.spend(2);
    if (typeof json === 'boolean') return json ? TRUE_SCHEMA : FALSE_SCHEMA;
    let node = this.#nodes.get(json);
    if (node === undefined) {
      this.budget.spend(STEPS_PER_SCHEMA);
      node = new SchemaNode(json, this.#resources.resourceOf(json, outer));
      this.#nodes.set(json, node);
      this.#pending.push({ node, json, path });
    }
    return node;
  }

  #patternOf(source: string): Pattern {
    if (!this.#patterns.has(source)) this.#patterns.set(source, new Pattern(source, this.budget));
    return this.#patterns.get(source)!;
  }

  #read(node: SchemaNode, json: JsonObject, path: string): void {
    readKeywords(node, json, {
      budget: this.budget,
      subschema: (value, below) => this.#nodeOf(value, node.resource, `${path}/${below}`),
      pattern: (source) => this.#patternOf(source),
      invalid: (below, problem) => this.#invalid(`${path}/${below}`, problem),
    });
    for (const reference of node.references) this.#resolve(reference, node.resource, path);
  }

  #resolve(reference: Reference, from: Resource, path: string): void {
    const { text } = reference;
    const found = this.#resources.find(text, from);
    const anchor = reference.dynamicAnchor === null ? null : (found?.anchor ?? null);
    reference.dynamicAnchor = null;
    if (found === null) {
      if (draftOfUri(text) !== null) reference.target = /#./.test(text) ? TRUE_SCHEMA : METASCHEMA;
      else
        this.#invalid(
          path,
          `refers to ${clip(text)}, which is neither in the schema nor among its references; a $ref is never fetched`,
        );
    } else if (typeof found.json === 'boolean' || isJsonObject(found.json)) {
      reference.target = this.#nodeOf(found.json, found.resource, text);
      if (anchor !== null && found.resource.dynamicAnchors.has(anchor)) reference.dynamicAnchor = anchor;
    } else this.#invalid(path, `refers to ${clip(text)}, which is not a schema`);
  }

  #invalid(path: string, problem: string): undefined {
    if (!this.isNew) return undefined;
    throw new SchemaError(
      `${path.length > PATH_LENGTH_MAX ? `...${path.slice(-PATH_LENGTH_MAX)}` : path} ${problem}`,
    );
  }
}
