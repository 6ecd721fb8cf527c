/** Checks the keys or the values of one batch, record by record, in steps that do not block the event loop. */
import { RecordCursor } from '../../../../protocol/batch';
import type { PartValidation } from '../../../config/schema-validation';
import { Budget, COLD_STEPS, INLINE_STEPS, payloadBudget } from '../../../schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../../schema/errors';
import type { PayloadCodec } from '../../../schema/format';
import { FIRST_MESSAGE, readMessageIndexes } from '../../../schema/framing';
import type { LoadedSchema } from '../../../schema/loaded-schema';
import type { Registry } from '../registry';
import { RegistryError, RegistryErrorCode } from '../state/errors';
import type { StoredSchema } from '../state/types';
import { findSchemaHeader, isSameBytes, referenceLength } from './references';
import {
  describeSchema,
  isUnderSubject,
  type SchemaName,
  schemaNameAt,
  schemasNamed,
  subjectOf,
} from './subjects';

export type CheckRegistry = Pick<Registry, 'state' | 'parse' | 'parsedIfCached' | 'runTask'>;

export interface CheckContext {
  readonly registry: CheckRegistry;
  /** Called before a schema is declared unknown. @throws RegistryError */
  catchUp(): Promise<void>;
  /** Charges work to this turn of the event loop. Returns whether the turn has time left. */
  spend(steps: number): boolean;
  nextTurn(): Promise<void>;
}

/** The record must be checked again when this has resolved. */
type Wait = Promise<void>;

/** A schema that a record may use, with the message that its indexes select. */
interface Accepted {
  /** null if only the id is checked. */
  readonly schema: LoadedSchema | null;
  /** Also null if the schema needs the thread. */
  readonly codec: PayloadCodec | null;
  readonly indexes: readonly number[];
  /** The length of the reference, and of the message indexes if they were read. */
  readonly length: number;
}

/** Payloads of one schema and message that go to the thread together. */
interface Deferred {
  readonly accepted: Accepted;
  readonly payloads: Buffer[];
  readonly batchIndexes: number[];
  sizeBytes: number;
}

/** At most about 5 s of work for the thread, besides the last payload. */
const DEFERRED_COUNT_MAX = 1_000;
const DEFERRED_SIZE_BYTES_MAX = 1024 * 1024;
const RECORD_ERRORS_MAX = 100;
const MESSAGE_LENGTH_MAX = 1_000;
const REMEMBERED_MAX = 1_000;
const RECORD_STEPS = 3;
const LOOKUP_STEPS = 50;

export class BatchCheck {
  readonly recordErrors: { readonly batchIndex: number; readonly message: string }[] = [];
  invalidCount = 0;
  readonly #cursor = new RecordCursor();
  readonly #needsCodec: boolean;
  /** The registry's cache may drop a schema before a long batch is done with it. A string is the error of parsing. */
  readonly #parsed = new Map<StoredSchema, LoadedSchema | string>();
  /** The record names that the thread has found, by context, id and message indexes. */
  readonly #names = new Map<string, { readonly recordName: string | null } | string>();
  #deferred: Deferred | null = null;
  #isAtEnd = false;
  /** Whether an id belongs to a subject, since the state was last brought up to date. */
  readonly #memberships = new Map<StoredSchema, Map<string, boolean>>();
  /** Consecutive records nearly always have the same reference. */
  #last: Accepted | null = null;
  #lastAt = 0;
  #index = -1;
  #isCurrentDone = true;
  #hasCaughtUp = false;
  #steps = 0;

  constructor(
    private readonly context: CheckContext,
    private readonly topicName: string,
    private readonly settings: PartValidation,
    records: Buffer,
    plain: Buffer | null,
  ) {
    this.#needsCodec = settings.level !== 'id' || settings.strategy !== 'TopicNameStrategy';
    this.#cursor.openPlain(records, 0, plain, Number.POSITIVE_INFINITY);
  }

  /** Returns null when all records are checked, or else what to wait for before the next call. */
  advance(): Wait | null {
    for (;;) {
      const hasTime = this.context.spend(this.#steps);
      this.#steps = 0;
      if (!hasTime) return this.context.nextTurn();
      if (this.#isCurrentDone) {
        this.#isAtEnd ||= !this.#cursor.next();
        if (this.#isAtEnd) return this.#deferred && this.#checkDeferred(this.#deferred);
        this.#index++;
        this.#isCurrentDone = false;
      }
      const outcome = this.#checkRecord();
      if (outcome !== null && typeof outcome !== 'string') {
        this.context.spend(this.#steps);
        return outcome;
      }
      this.#isCurrentDone = true;
      this.#report(this.#index, outcome);
    }
  }

  #report(batchIndex: number, problem: string | null): void {
    if (problem === null) return;
    this.#steps += LOOKUP_STEPS;
    if (this.invalidCount++ >= RECORD_ERRORS_MAX) return;
    const message = `${this.settings.part}: ${problem.slice(0, MESSAGE_LENGTH_MAX)}`;
    this.recordErrors.push({ batchIndex, message });
  }

  #checkRecord(): string | null | Wait {
    const { bytes, headerCount, headersAt, keyAt, keyLength, valueAt, valueLength } = this.#cursor;
    const { part, level } = this.settings;
    const at = part === 'key' ? keyAt : valueAt;
    const length = part === 'key' ? keyLength : valueLength;
    this.#steps += RECORD_STEPS + headerCount;
    if (length < 0) return null;
    const header = headerCount === 0 ? null : findSchemaHeader(bytes, headersAt, headerCount, part);
    if (header !== null && referenceLength(bytes, header.at, header.length) === 0)
      return `the header __${part}_schema_id holds neither a schema id nor a GUID`;
    const accepted = header === null ? this.#accept(at, length) : this.#accept(header.at, header.length);
    if (typeof accepted === 'string' || 'then' in accepted) return accepted;
    if (level === 'id') return null;
    return this.#checkPayload(accepted, header === null ? at + accepted.length : at, at + length);
  }

  #accept(at: number, length: number): Accepted | string | Wait {
    const { bytes } = this.#cursor;
    const last = this.#last;
    if (last !== null && length >= last.length && isSameBytes(bytes, at, bytes, this.#lastAt, last.length))
      return last;
    const nameLength = referenceLength(bytes, at, length);
    if (nameLength === 0)
      return 'it has no schema id: it must begin with byte 0 and the id, or have a schema header';
    const name = schemaNameAt(bytes, at);
    const { state } = this.context.registry;
    this.#steps += LOOKUP_STEPS + 5 * state.contexts().length;
    let problem: string | undefined;
    for (const schema of schemasNamed(state, name)) {
      const accepted = this.#acceptSchema(name, schema, at, nameLength, length);
      if (typeof accepted === 'string') {
        problem ??= accepted;
        continue;
      }
      if (!('then' in accepted)) [this.#last, this.#lastAt] = [accepted, at];
      return accepted;
    }
    if (this.#hasCaughtUp) return problem ?? `${describeSchema(name)} is not registered`;
    // The producer may have registered its schema a moment ago, through another broker.
    this.#hasCaughtUp = true;
    this.#memberships.clear();
    return this.context.catchUp();
  }

  #acceptSchema(
    name: SchemaName,
    schema: StoredSchema,
    at: number,
    nameLength: number,
    length: number,
  ): Accepted | string | Wait {
    const isByTopic = this.settings.strategy === 'TopicNameStrategy';
    const misplaced = isByTopic ? this.#checkSubject(name, schema, '') : null;
    if (misplaced !== null) return misplaced;
    if (!this.#needsCodec) return { schema: null, codec: null, indexes: FIRST_MESSAGE, length: nameLength };
    const parsed = this.#parsed.get(schema) ?? this.context.registry.parsedIfCached(schema);
    if (parsed === null) return this.#parse(schema);
    if (typeof parsed === 'string') return `${describeSchema(name)} cannot be used: ${parsed}`;
    const budget = new Budget(INLINE_STEPS, 'preparing the schema');
    try {
      const { end, indexes } =
        schema.schemaType === 'PROTOBUF'
          ? readMessageIndexes(this.#cursor.bytes, at + nameLength, at + length)
          : { indexes: FIRST_MESSAGE, end: at + nameLength };
      const codec = parsed.codec(indexes, budget);
      const accepted = { schema: parsed, codec, indexes, length: end - at };
      if (isByTopic) return accepted;
      const key = `${schema.context} ${schema.id} ${indexes}`;
      const named = codec ?? this.#names.get(key);
      if (named === undefined) return this.#findName(key, accepted);
      if (typeof named === 'string') return `${describeSchema(name)}: ${named}`;
      if (named.recordName === null)
        return `${describeSchema(name)} has no record name, which ${this.settings.strategy} needs`;
      return this.#checkSubject(name, schema, named.recordName) ?? accepted;
    } catch (error) {
      if (error instanceof PayloadError || error instanceof LimitError)
        return `${describeSchema(name)}: ${error.message}`;
      throw error;
    } finally {
      this.#steps += INLINE_STEPS - Math.max(0, budget.remaining);
    }
  }

  #checkSubject(name: SchemaName, schema: StoredSchema, recordName: string): string | null {
    const { state } = this.context.registry;
    const subject = subjectOf(this.topicName, this.settings, recordName);
    const known = this.#memberships.get(schema) ?? new Map<string, boolean>();
    let isMember = known.get(subject);
    if (isMember === undefined) {
      this.#steps += state.versionsById(schema.context, schema.id).length;
      isMember = isUnderSubject(state, schema, subject);
      if (this.#memberships.size < REMEMBERED_MAX)
        this.#memberships.set(schema, known.set(subject, isMember));
    }
    return isMember ? null : `${describeSchema(name)} is not registered under the subject ${subject}`;
  }

  async #parse(schema: StoredSchema): Wait {
    // The registry's cache bounds the memory of parsed schemas, so only few are held here.
    if (this.#parsed.size >= 16) this.#parsed.clear();
    // Parsing may take a whole turn.
    this.context.spend(INLINE_STEPS);
    try {
      this.#parsed.set(schema, await this.context.registry.parse(schema));
    } catch (error) {
      if (!(error instanceof RegistryError) || error.errorCode !== RegistryErrorCode.INVALID_SCHEMA)
        throw error;
      this.#parsed.set(schema, error.message);
    }
  }

  #checkPayload(accepted: Accepted, start: number, end: number): string | null | Wait {
    if (accepted.codec === null) return this.#defer(accepted, start, end);
    const allowed = payloadBudget(end - start);
    const budget = allowed.steps <= COLD_STEPS ? allowed : new Budget(COLD_STEPS);
    try {
      return accepted.codec.validate(this.#cursor.bytes, start, end, budget);
    } catch (error) {
      if (!(error instanceof LimitError)) throw error;
      if (error.limit !== 'budget' || budget === allowed) return error.message;
      return this.#defer(accepted, start, end);
    } finally {
      this.#steps += budget.steps - Math.max(0, budget.remaining);
    }
  }

  #defer(accepted: Accepted, start: number, end: number): null | Wait {
    this.#deferred ??= { accepted, payloads: [], batchIndexes: [], sizeBytes: 0 };
    const deferred = this.#deferred;
    const { accepted: first, batchIndexes, payloads, sizeBytes } = deferred;
    const isSameType = first.schema === accepted.schema && `${first.indexes}` === `${accepted.indexes}`;
    if (!isSameType || payloads.length >= DEFERRED_COUNT_MAX || sizeBytes >= DEFERRED_SIZE_BYTES_MAX)
      return this.#checkDeferred(deferred);
    payloads.push(this.#cursor.bytes.subarray(start, end));
    batchIndexes.push(this.#index);
    deferred.sizeBytes += end - start;
    return null;
  }

  async #checkDeferred({ accepted: { indexes, schema }, batchIndexes, payloads }: Deferred): Wait {
    this.#deferred = null;
    const ends: number[] = [];
    for (const { length } of payloads) ends.push((ends.at(-1) ?? 0) + length);
    const task = { kind: 'validate', indexes, bytes: Buffer.concat(payloads), ends } as const;
    const problems = await this.context.registry.runTask(schema, task).catch(problemOf);
    for (const [at, batchIndex] of batchIndexes.entries())
      this.#report(batchIndex, typeof problems === 'string' ? problems : problems[at]!);
  }

  async #findName(key: string, { indexes, schema }: Accepted): Wait {
    if (this.#names.size >= REMEMBERED_MAX) this.#names.clear();
    const found = this.context.registry.runTask(schema, { kind: 'name', indexes });
    this.#names.set(key, await found.then((recordName) => ({ recordName }), problemOf));
  }
}

/** Rethrows a failure of the thread itself. */
function problemOf(error: unknown): string {
  if (error instanceof SchemaError) return `its schema cannot be used: ${error.message}`;
  if (error instanceof PayloadError) return error.message;
  throw error;
}
