/** Checks the keys or the values of one batch, record by record, in steps that do not block the event loop. */
import { RecordCursor } from '../../../../protocol/batch';
import type { PartValidation } from '../../../config/schema-validation';
import { Budget, COLD_STEPS, INLINE_STEPS } from '../../../schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../../schema/errors';
import type { MessageSelector, PayloadCodec } from '../../../schema/format';
import {
  contentOf,
  FIRST_MESSAGE,
  FRAMING_HEADERS,
  type Frame,
  isEnvelope,
  readFrames,
  type SchemaName,
} from '../../../schema/framing';
import type { LoadedSchema } from '../../../schema/loaded-schema';
import type { Registry } from '../registry';
import { RegistryError, RegistryErrorCode } from '../state/errors';
import type { StoredSchema } from '../state/types';
import { FrameComparer } from './references';
import { describeSchema, isUnderSubject, schemasNamed, subjectOf } from './subjects';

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

/** A schema that a record may use, with the message that its frame selects. */
interface Accepted {
  /** null if only the id is checked. */
  readonly schema: LoadedSchema | null;
  /** Also null if the schema needs the thread. */
  readonly codec: PayloadCodec | null;
  readonly message: MessageSelector;
  /** Of the bytes before the payload. */
  readonly length: number;
  readonly suffixLength?: number;
}

/** Payloads of one schema and message that go to the thread together. */
interface Deferred {
  readonly accepted: Accepted;
  readonly payloads: Buffer[];
  readonly batchIndexes: number[];
  sizeBytes: number;
}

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
  /** The record names that the thread has found, by context, id and message. */
  readonly #names = new Map<string, { readonly recordName: string | null } | string>();
  #deferred: Deferred | null = null;
  #isAtEnd = false;
  /** Whether an id belongs to a subject, since the state was last brought up to date. */
  readonly #memberships = new Map<StoredSchema, Map<string, boolean>>();
  /** For the record that `#frames` remembers. */
  #last: Accepted | null = null;
  readonly #frames: FrameComparer;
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
    this.#frames = new FrameComparer(this.#cursor.bytes, settings.part);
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
    const { headerCount, headersAt, keyAt, keyLength, valueAt, valueLength } = this.#cursor;
    const { part, level } = this.settings;
    const at = part === 'key' ? keyAt : valueAt;
    const length = part === 'key' ? keyLength : valueLength;
    this.#steps += RECORD_STEPS + headerCount;
    if (length < 0) return null;
    this.#frames.scanHeaders(headersAt, headerCount);
    const accepted = this.#frames.isSame(at, length) ? this.#last! : this.#accept(at, length);
    if (typeof accepted === 'string' || 'then' in accepted) return accepted;
    if (level === 'id') return null;
    return this.#checkPayload(accepted, at + accepted.length, at + length - (accepted.suffixLength ?? 0));
  }

  #accept(at: number, length: number): Accepted | string | Wait {
    const { part } = this.settings;
    const [bytes, headers] = [this.#cursor.bytes.subarray(at, at + length), this.#frames.headers()];
    const frames = readFrames(bytes, headers, part, true);
    if (frames.length === 0) {
      const { confluent } = FRAMING_HEADERS[part];
      return headers.some(({ key }) => key === confluent)
        ? `the header ${confluent} holds neither a schema id nor a GUID`
        : 'it has no schema id: it must begin with byte 0 and the id, or have a schema header';
    }
    const { state } = this.context.registry;
    let problem: string | undefined;
    for (const frame of frames) {
      this.#steps += LOOKUP_STEPS + 5 * state.contexts().length;
      for (const schema of schemasNamed(state, frame.schema)) {
        const accepted = this.#acceptSchema(frame, schema, bytes);
        if (typeof accepted === 'string') {
          problem ??= accepted;
          continue;
        }
        // Candidates and envelopes depend on more than the prefix.
        if (!('then' in accepted || 'candidates' in accepted.message || isEnvelope(frame))) {
          this.#last = accepted;
          this.#frames.remember(at, accepted.length);
        }
        return accepted;
      }
      problem ??= `${describeSchema(frame.schema)} is not registered`;
    }
    if (this.#hasCaughtUp) return problem!;
    // The producer may have registered its schema a moment ago, through another broker.
    this.#hasCaughtUp = true;
    this.#memberships.clear();
    return this.context.catchUp();
  }

  #acceptSchema(frame: Frame, schema: StoredSchema, bytes: Buffer): Accepted | string | Wait {
    const name = frame.schema;
    const isByTopic = this.settings.strategy === 'TopicNameStrategy';
    const misplaced = isByTopic ? this.#checkSubject(name, schema, '') : null;
    if (misplaced !== null) return misplaced;
    if (!this.#needsCodec)
      return { schema: null, codec: null, message: FIRST_MESSAGE, length: frame.prefixLength };
    const parsed = this.#parsed.get(schema) ?? this.context.registry.parsedIfCached(schema);
    if (parsed === null) return this.#parse(schema);
    if (typeof parsed === 'string') return `${describeSchema(name)} cannot be used: ${parsed}`;
    const budget = new Budget(INLINE_STEPS, 'preparing the schema');
    try {
      const { message, payload } = contentOf(bytes, frame, schema.schemaType);
      const codec = parsed.codec(message, budget);
      const { suffixLength = 0 } = frame;
      const length = bytes.length - payload.length - suffixLength;
      const accepted = { schema: parsed, codec, message, length, suffixLength };
      if (isByTopic) return accepted;
      const key = `${schema.context} ${schema.id} ${JSON.stringify(message)}`;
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
    const budget = new Budget(COLD_STEPS);
    try {
      return accepted.codec.validate(this.#cursor.bytes, start, end, budget);
    } catch (error) {
      if (!(error instanceof LimitError)) throw error;
      if (error.limit !== 'budget') return error.message;
      return this.#defer(accepted, start, end);
    } finally {
      this.#steps += budget.steps - Math.max(0, budget.remaining);
    }
  }

  #defer(accepted: Accepted, start: number, end: number): null | Wait {
    this.#deferred ??= { accepted, payloads: [], batchIndexes: [], sizeBytes: 0 };
    const deferred = this.#deferred;
    const { accepted: first, batchIndexes, payloads, sizeBytes } = deferred;
    const isSameType =
      first.schema === accepted.schema && JSON.stringify(first.message) === JSON.stringify(accepted.message);
    if (!isSameType || payloads.length >= DEFERRED_COUNT_MAX || sizeBytes >= DEFERRED_SIZE_BYTES_MAX)
      return this.#checkDeferred(deferred);
    payloads.push(this.#cursor.bytes.subarray(start, end));
    batchIndexes.push(this.#index);
    deferred.sizeBytes += end - start;
    return null;
  }

  async #checkDeferred({ accepted: { message, schema }, batchIndexes, payloads }: Deferred): Wait {
    this.#deferred = null;
    while (payloads.length > 0) {
      const ends: number[] = [];
      for (const { length } of payloads) ends.push((ends.at(-1) ?? 0) + length);
      const task = { kind: 'validate', message, bytes: Buffer.concat(payloads), ends } as const;
      const problems = await this.context.registry
        .runTask(schema, task, this.topicName)
        .catch((error) => payloads.map(() => problemOf(error)));
      for (const problem of problems) this.#report(batchIndexes.shift()!, problem);
      payloads.splice(0, problems.length);
      if (payloads.length > 0 && this.invalidCount > 0 && this.settings.level !== 'count') {
        // The batch is rejected in any case, and its remaining records are costly.
        this.#isAtEnd = true;
        this.#isCurrentDone = true;
        return;
      }
    }
  }

  async #findName(key: string, { message, schema }: Accepted): Wait {
    if (this.#names.size >= REMEMBERED_MAX) this.#names.clear();
    const found = this.context.registry.runTask(schema, { kind: 'name', message }, this.topicName);
    this.#names.set(key, await found.then((recordName) => ({ recordName }), problemOf));
  }
}

/** Rethrows a failure of the thread itself. */
function problemOf(error: unknown): string {
  if (error instanceof SchemaError) return `its schema cannot be used: ${error.message}`;
  if (error instanceof PayloadError) return error.message;
  throw error;
}
