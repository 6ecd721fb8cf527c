/** The registry's state: a function of the records of `_schemas`. Applying a record never parses a schema. */
import { isInt32, type JsonFields } from './fields';
import { guidOf } from './guid';
import { contextOf, DEFAULT_CONTEXT, isInScope, referencedSubject } from './names';
import * as records from './records';
import { contextBytes, schemaBytes, settingBytes, versionBytes } from './sizes';
import { KeySpellings } from './spellings';
import type { SchemasRecord, StoredSchema, SubjectConfig, SubjectVersion } from './types';
import type { RegistryView } from './view';

interface SchemaEntry {
  readonly schema: StoredSchema;
  /** Never empty. */
  readonly versions: SubjectVersion[];
}

interface Ids {
  readonly schemas: Map<number, SchemaEntry>;
  max: number;
  /** The maximum according to the context's NOOP record. */
  recordedMax: number;
}

const NONE: readonly never[] = [];

const versionKey = (subject: string, version: number): string => `${version}:${subject}`;

export class RegistryState implements RegistryView {
  #revision = 0;
  #skippedRecords = 0;
  #sizeBytes = 0;
  #schemaCount = 0;
  /** Redpanda's sequence number in the last record that had one and counted. */
  #sequence = -1;
  readonly #spellings = new KeySpellings();
  readonly #subjects = new Map<string, SubjectVersion[]>();
  readonly #ids = new Map<string, Ids>();
  readonly #byGuid = new Map<string, StoredSchema[]>();
  readonly #referrers = new Map<string, Set<StoredSchema>>();
  readonly #contexts = new Set<string>();
  readonly #configs = new Map<string | null, SubjectConfig>();
  readonly #modes = new Map<string | null, string>();
  /** Sorted on first use, and from then on kept in order. */
  #sortedSubjects: string[] | null = null;
  /** null after a change. */
  #sortedContexts: readonly string[] | null = null;

  get revision(): number {
    return this.#revision;
  }

  /** Records that were malformed, lost a race between Redpanda's writers, or gave an id a second text. */
  get skippedRecords(): number {
    return this.#skippedRecords;
  }

  get counts(): { readonly subjects: number; readonly schemas: number } {
    return { subjects: this.#subjects.size, schemas: this.#schemaCount };
  }

  /** An estimate of the memory in use. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get spellings(): Pick<KeySpellings, 'of' | 'leftovers'> {
    return this.#spellings;
  }

  /**
   * Applies one record, in log order. Never throws, and keeps no reference to the buffers.
   *
   * @param timestampMs  The record's timestamp, for schemas whose value has none.
   */
  apply(record: SchemasRecord, offset: number, timestampMs: number | null = null): void {
    this.#revision++;
    try {
      if (this.#apply(record, offset, timestampMs)) return;
    } catch {
      // A record is read completely before it changes anything.
    }
    this.#skippedRecords++;
  }

  #apply(record: SchemasRecord, offset: number, timestampMs: number | null): boolean {
    const spelling = record.key?.toString() ?? '';
    const keyFields = records.parseFields(spelling);
    const key = records.readKey(keyFields);
    if (key === null) return true;
    if (record.value === null || record.value.length === 0) {
      this.#spellings.noteTombstone(records.printKey(key), spelling, this.#remove(key));
      return true;
    }
    const value = records.parseFields(record.value.toString());
    // Clients may have seen the id even if the record does not count.
    if (key.keytype === 'SCHEMA') this.#noteId(contextOf(key.subject), value.id);
    const isInSequence = this.#isInSequence(keyFields.seq, offset);
    const isApplied = isInSequence && this.#put(key, value, timestampMs);
    const ownSpelling = records.printKey(key);
    this.#spellings.noteValue(ownSpelling, spelling, isApplied);
    // A second text for an id would take the id over once the first is erased and compacted away.
    if (
      isInSequence &&
      !isApplied &&
      key.keytype === 'SCHEMA' &&
      this.version(key.subject, key.version) === null
    )
      this.#spellings.noteRemoval(ownSpelling);
    return isApplied;
  }

  /**
   * Redpanda's writers predict their record's offset in `seq`; one that lost a race lands behind its prediction.
   * In a mirrored copy of a compacted log records lie before their prediction, and a loser repeats a number.
   */
  #isInSequence(sequence: unknown, offset: number): boolean {
    if (typeof sequence !== 'number') return true;
    if (sequence < offset || sequence <= this.#sequence) return false;
    this.#sequence = sequence;
    return true;
  }

  #put(key: records.RecordKey, value: JsonFields, timestampMs: number | null): boolean {
    switch (key.keytype) {
      case 'SCHEMA':
        return this.#putVersion(key.subject, key.version, records.readSchemaValue(value), timestampMs);
      case 'CONFIG':
        this.#set(this.#configs, key.subject, records.readConfigValue(value));
        break;
      case 'MODE':
        this.#set(this.#modes, key.subject, records.readModeValue(value));
        break;
      case 'DELETE_SUBJECT':
        this.#softDelete(key.subject, records.readDeleteSubjectValue(value));
        break;
      case 'CLEAR_SUBJECT':
        this.#clear(key.subject);
        break;
      case 'CONTEXT':
        this.#contexts.add(key.context);
        this.#sortedContexts = null;
        break;
      case 'NOOP':
        this.#recordMaxId(key.context, records.readMaxId(value, key.context));
    }
    return true;
  }

  /** Returns whether the key had a value. */
  #remove(key: records.RecordKey): boolean {
    switch (key.keytype) {
      case 'SCHEMA':
        return this.#removeVersion(key.subject, key.version);
      case 'CONFIG':
        return this.#set(this.#configs, key.subject, null);
      case 'MODE':
        return this.#set(this.#modes, key.subject, null);
      case 'CONTEXT':
        this.#sortedContexts = null;
        return this.#contexts.delete(key.context);
      case 'NOOP':
        this.#recordMaxId(key.context, 0);
        return false;
      default:
        return false;
    }
  }

  /** Sets or removes a config or a mode. Returns whether the scope had one. */
  #set<Value extends object | string>(
    settings: Map<string | null, Value>,
    scope: string | null,
    value: Value | null,
  ): boolean {
    const before = settings.get(scope) ?? null;
    this.#sizeBytes += settingBytes(scope, value) - settingBytes(scope, before);
    if (value === null) settings.delete(scope);
    else settings.set(scope, value);
    return before !== null;
  }

  #recordMaxId(context: string, id: number): void {
    if (id > 0) this.#noteId(context, id);
    const ids = this.#ids.get(context);
    if (ids !== undefined) ids.recordedMax = id;
  }

  #idsOf(context: string): Ids {
    let ids = this.#ids.get(context);
    if (ids === undefined) {
      ids = { schemas: new Map(), max: 0, recordedMax: 0 };
      this.#ids.set(context, ids);
      if (context !== DEFAULT_CONTEXT) this.#sizeBytes += contextBytes(context);
    }
    return ids;
  }

  #noteId(context: string, id: unknown): void {
    if (!isInt32(id)) return;
    const ids = this.#idsOf(context);
    ids.max = Math.max(ids.max, id);
  }

  #putVersion(
    subject: string,
    version: number,
    value: records.SchemaValue,
    recordMs: number | null,
  ): boolean {
    const context = contextOf(subject);
    const { schemas } = this.#idsOf(context);
    const known = schemas.get(value.id)?.schema;
    if (known !== undefined && known.schema !== value.content.schema) return false;
    const schema = known ?? storedSchema(context, value);
    this.#removeVersion(subject, version);
    const timestampMs = value.timestampMs ?? recordMs;
    const added: SubjectVersion = { subject, version, schema, isDeleted: value.isDeleted, timestampMs };
    const entry = schemas.get(value.id);
    if (entry === undefined) this.#addSchema(schema, added);
    else entry.versions.push(added);
    const versions = this.#subjects.get(subject);
    if (versions === undefined) {
      this.#subjects.set(subject, [added]);
      this.#sortedSubjects?.splice(sortedIndexOf(this.#sortedSubjects, subject), 0, subject);
    } else versions.splice(positionOf(versions, version), 0, added);
    this.#sizeBytes += versionBytes(subject);
    return true;
  }

  #addSchema(schema: StoredSchema, version: SubjectVersion): void {
    const { schemas } = this.#idsOf(schema.context);
    if (schemas.size === 0) this.#sortedContexts = null;
    schemas.set(schema.id, { schema, versions: [version] });
    this.#schemaCount++;
    this.#sizeBytes += schemaBytes(schema.context, schema);
    const sameGuid = this.#byGuid.get(schema.guid);
    if (sameGuid === undefined) this.#byGuid.set(schema.guid, [schema]);
    else sameGuid.push(schema);
    for (const key of referenceKeys(schema))
      this.#referrers.set(key, (this.#referrers.get(key) ?? new Set()).add(schema));
  }

  #removeVersion(subject: string, version: number): boolean {
    const removed = this.version(subject, version);
    if (removed === null) return false;
    const versions = this.#subjects.get(subject)!;
    versions.splice(positionOf(versions, version), 1);
    if (versions.length === 0) {
      this.#subjects.delete(subject);
      this.#sortedSubjects?.splice(sortedIndexOf(this.#sortedSubjects, subject), 1);
    }
    this.#sizeBytes -= versionBytes(subject);
    const { schema } = removed;
    const { schemas } = this.#idsOf(schema.context);
    const holders = schemas.get(schema.id)!.versions;
    holders.splice(holders.indexOf(removed), 1);
    if (holders.length > 0) return true;
    schemas.delete(schema.id);
    if (schemas.size === 0) this.#sortedContexts = null;
    this.#schemaCount--;
    this.#sizeBytes -= schemaBytes(schema.context, schema);
    const sameGuid = this.#byGuid.get(schema.guid)!;
    sameGuid.splice(sameGuid.indexOf(schema), 1);
    if (sameGuid.length === 0) this.#byGuid.delete(schema.guid);
    for (const key of referenceKeys(schema)) {
      const referrers = this.#referrers.get(key);
      if (referrers?.delete(schema) && referrers.size === 0) this.#referrers.delete(key);
    }
    return true;
  }

  #softDelete(subject: string, lastVersion: number): void {
    const versions = this.#subjects.get(subject) ?? [];
    for (const [index, old] of versions.entries()) {
      if (old.isDeleted || old.version > lastVersion) continue;
      const holders = this.#idsOf(old.schema.context).schemas.get(old.schema.id)!.versions;
      versions[index] = { ...old, isDeleted: true };
      holders[holders.indexOf(old)] = versions[index];
    }
  }

  #clear(scope: string | null): void {
    for (const subject of [...this.#subjects.keys()]) {
      if (!isInScope(subject, scope)) continue;
      for (const { version } of this.versions(subject).filter(({ isDeleted }) => isDeleted)) {
        this.#removeVersion(subject, version);
        this.#spellings.noteRemoval(records.printKey({ keytype: 'SCHEMA', subject, version }));
      }
    }
  }

  schemaById(context: string, id: number): StoredSchema | null {
    return this.#ids.get(context)?.schemas.get(id)?.schema ?? null;
  }

  schemasByGuid(guid: string): readonly StoredSchema[] {
    return this.#byGuid.get(guid) ?? NONE;
  }

  versionsById(context: string, id: number): readonly SubjectVersion[] {
    return this.#ids.get(context)?.schemas.get(id)?.versions ?? NONE;
  }

  versions(subject: string): readonly SubjectVersion[] {
    return this.#subjects.get(subject) ?? NONE;
  }

  version(subject: string, version: number): SubjectVersion | null {
    const versions = this.versions(subject);
    const found = versions[positionOf(versions, version)];
    return found?.version === version ? found : null;
  }

  latest(subject: string): SubjectVersion | null {
    return this.versions(subject).findLast(({ isDeleted }) => !isDeleted) ?? null;
  }

  subjects(): Iterable<string> {
    return this.#subjects.keys();
  }

  sortedSubjects(): readonly string[] {
    this.#sortedSubjects ??= [...this.#subjects.keys()].sort();
    return this.#sortedSubjects;
  }

  referrers(subject: string, version: number): readonly SubjectVersion[] {
    const schemas = this.#referrers.get(versionKey(subject, version)) ?? NONE;
    return [...schemas].flatMap(({ context, id }) => this.versionsById(context, id));
  }

  contexts(): readonly string[] {
    if (this.#sortedContexts === null) {
      const all = new Set([DEFAULT_CONTEXT, ...this.#contexts]);
      for (const [context, { schemas }] of this.#ids) if (schemas.size > 0) all.add(context);
      this.#sortedContexts = [...all].sort();
    }
    return this.#sortedContexts;
  }

  /** Whether `contexts` lists it. */
  hasContext(context: string): boolean {
    return (
      context === DEFAULT_CONTEXT || this.#contexts.has(context) || !!this.#ids.get(context)?.schemas.size
    );
  }

  hasContextRecord(context: string): boolean {
    return this.#contexts.has(context);
  }

  maxId(context: string): number {
    return this.#ids.get(context)?.max ?? 0;
  }

  /** The contexts whose highest id is neither that of a schema nor in their NOOP record. */
  *contextsWithUnrecordedId(): Iterable<string> {
    for (const [context, { max, recordedMax, schemas }] of this.#ids)
      if (max > recordedMax && !schemas.has(max)) yield context;
  }

  config(scope: string | null): SubjectConfig | null {
    return this.#configs.get(scope) ?? null;
  }

  configs(): Iterable<readonly [string | null, SubjectConfig]> {
    return this.#configs;
  }

  mode(scope: string | null): string | null {
    return this.#modes.get(scope) ?? null;
  }

  modeScopes(): Iterable<string | null> {
    return this.#modes.keys();
  }
}

function storedSchema(context: string, { id, guid, content }: records.SchemaValue): StoredSchema {
  const { schemaType, schema, references, metadata, ruleSet } = content;
  return { context, id, guid: guid ?? guidOf(content), schemaType, schema, references, metadata, ruleSet };
}

const referenceKeys = ({ context, references }: StoredSchema): readonly string[] =>
  references.map(({ subject, version }) => versionKey(referencedSubject(context, subject), version));

/** The index of the first version that is not below `version`. */
const positionOf = (versions: readonly SubjectVersion[], version: number): number =>
  partitionPoint(versions, (each) => each.version < version);

const sortedIndexOf = (names: readonly string[], name: string): number =>
  partitionPoint(names, (each) => each < name);

function partitionPoint<T>(items: readonly T[], isBefore: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
