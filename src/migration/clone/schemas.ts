/** Finds the schemas that records name, and fetches them as seed data. */
import { headersOf, isControl, RecordCursor } from '../../../protocol/batch';
import { likelihoodOf, type Origin } from '../../client/registry/framed-records';
import {
  type RegistryClient,
  RegistryError,
  subjectOfReference,
} from '../../client/registry/registry-client';
import { type Frame, type Headers, readFrames, type SchemaName } from '../../schema/framing';
import { CopyError } from '../common/errors';

/** Binary keys or values can begin like an id. More distinct ones than this are not ids. */
const IDS_MAX = 1_000;

/** What the keys or the values of one topic name. */
interface Part extends Origin {
  readonly certain: Set<SchemaName>;
  /** From frames that resemble other data. */
  readonly doubtful: Map<SchemaName, Frame['resembles']>;
}

type Versions = Awaited<ReturnType<RegistryClient['versionsWith']>>;

function addFrames({ certain, doubtful, side }: Part, bytes: Buffer, headers: Headers): void {
  for (const { resembles, schema } of readFrames(bytes, headers, side)) {
    if (resembles === null && certain.size <= IDS_MAX) certain.add(schema);
    if (resembles !== null && doubtful.size < IDS_MAX) doubtful.set(schema, resembles);
  }
}

export class NamedSchemas {
  readonly #parts = new Map<string, Part>();
  readonly #cursor = new RecordCursor();

  constructor(
    private readonly registry: RegistryClient,
    private readonly warn: (message: string) => void,
    private readonly decompressedSizeBytesMax: number,
  ) {}

  /** @throws CompressionError, CopyError, RecordFormatError */
  scan(topic: string, batch: Buffer): void {
    if (isControl(batch, 0)) return;
    const [keys, values] = [this.#partOf({ topic, side: 'key' }), this.#partOf({ topic, side: 'value' })];
    const cursor = this.#cursor;
    try {
      cursor.open(batch, 0, Number.POSITIVE_INFINITY, this.decompressedSizeBytesMax);
    } catch (error) {
      if ((error as { readonly code?: string }).code !== 'TOO_LARGE') throw error;
      throw new CopyError(
        `A batch of ${topic} decompresses to more than ${this.decompressedSizeBytesMax} bytes, so its schemas cannot be found. ` +
          'Give the command more memory, or leave out --registry.',
      );
    }
    while (cursor.next()) {
      const { bytes, keyAt, keyLength, valueAt, valueLength } = cursor;
      const headers = headersOf(cursor);
      if (keyLength >= 0) addFrames(keys, bytes.subarray(keyAt, keyAt + keyLength), headers);
      if (valueLength >= 0) addFrames(values, bytes.subarray(valueAt, valueAt + valueLength), headers);
    }
  }

  #partOf(origin: Origin): Part {
    const key = `${origin.side} ${origin.topic}`;
    if (!this.#parts.has(key)) this.#parts.set(key, { ...origin, certain: new Set(), doubtful: new Map() });
    return this.#parts.get(key)!;
  }

  /** Every schema comes after those that it refers to. @throws RegistryError */
  async seeds(): Promise<readonly object[]> {
    const versions = new Map<string, { readonly subject: string; readonly version: number }>();
    for (const part of this.#parts.values())
      for (const one of await this.#versionsOf(part)) versions.set(`${one.version} ${one.subject}`, one);
    const fetched = new Map<string, { readonly id: number; readonly version: number } & object>();
    const visit = async (subject: string, version: number): Promise<void> => {
      const key = `${version} ${subject}`;
      if (fetched.has(key)) return;
      const {
        deleted,
        id,
        metadata,
        references = [],
        ruleSet,
        schema,
        schemaType,
      } = await this.registry.version(subject, version, { deleted: true });
      fetched.set(key, { id, version });
      for (const reference of references)
        await visit(subjectOfReference(subject, reference), reference.version);
      fetched.delete(key);
      // The GUID depends on the metadata and the rules too.
      const seed = {
        id,
        version,
        subject,
        schemaType,
        schema,
        references,
        metadata: metadata ?? undefined,
        ruleSet: ruleSet ?? undefined,
        deleted: (deleted ?? (await this.#isHidden(subject, version))) || undefined,
      };
      fetched.set(key, seed);
    };
    for (const { subject, version } of [...versions.values()].sort(
      (left, right) => left.version - right.version,
    ))
      await visit(subject, version);
    return [...fetched.values()];
  }

  /** A registry returns a soft-deleted version only on request. */
  #isHidden(subject: string, version: number): Promise<boolean> {
    return this.registry.version(subject, version).then(
      () => false,
      (error: unknown) => (error instanceof RegistryError && error.status === 404) || Promise.reject(error),
    );
  }

  async #versionsOf(part: Part): Promise<Versions> {
    const { certain, doubtful, side, topic } = part;
    if (certain.size > IDS_MAX) {
      this.warn(
        `The ${side}s of ${topic} begin with more than ${IDS_MAX} different schema ids, so they are taken for other binary data`,
      );
      return [];
    }
    const versions: Versions[] = [];
    const unknown: SchemaName[] = [];
    for (const name of new Set([...certain, ...doubtful.keys()])) {
      const found = await this.registry.versionsWith(name, `${topic}-${side}`);
      const resembles = certain.has(name) ? null : doubtful.get(name)!;
      if (
        likelihoodOf(
          { resembles },
          part,
          found.map(({ subject }) => subject),
        ) === 'none'
      )
        continue;
      if (found.length === 0) unknown.push(name);
      versions.push(found);
    }
    if (unknown.length > 0)
      this.warn(
        `The ${side}s of ${topic} seem to name schemas that the registry does not have: ${unknown.slice(0, 5).join(', ')}`,
      );
    return versions.flat();
  }
}
