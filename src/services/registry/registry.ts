/** The registry's operations over a store. The routes add HTTP, aliases and permissions. */
import { LimitError, SchemaError } from '../../schema/errors';
import type { PrintStyle, SchemaSource, SchemaType } from '../../schema/format';
import type { SchemaLoader } from '../../schema/formats/loader';
import { type LoadedSchema, PARSED_BYTES_PER_STEP } from '../../schema/loaded-schema';
import type { TaggedEntity } from '../../schema/tags';
import { BoundedCache } from './cache';
import type { JobRunner, TaskRunner } from './job';
import { Matcher } from './matching';
import { type Match, Submission } from './registration';
import type { RegisterOptions, SchemaInput, Schemas } from './schemas';
import type { RegistrySettings } from './settings';
import { resolveSource } from './sources';
import type { WriteCommand, WriteResult } from './state/commands';
import { checkRuleSet, readRuleSet } from './state/content';
import { invalidSchema, RegistryError, RegistryErrorCode } from './state/errors';
import { normalizeGuid } from './state/guid';
import { checkSubject } from './state/names';
import type { StoredSchema, SubjectVersion } from './state/types';
import type { RegistryView } from './state/view';
import type { SchemaStore } from './store';
import { Work } from './work';

export interface RegistryOptions {
  readonly store: SchemaStore;
  readonly settings: RegistrySettings;
  readonly runOnWorker: JobRunner;
  readonly runTask: TaskRunner;
  readonly loader: SchemaLoader;
  /** The most that each cache may occupy. */
  readonly cacheBytes: number;
  /** A monotonic clock. */
  nowMs(): number;
}

const PARSED_ENTRY_STEPS = 1000;
/** Applying a longer schema to the state and sending it in a response each get a turn of the event loop. */
const LONG_SCHEMA_LENGTH = 64 * 1024;
/** A registration is checked again when another broker changed its subject meanwhile. */
const REGISTER_ATTEMPTS_MAX = 100;
/** After this time a registration starts no further attempt, nor its first if it has waited for others so long. */
const REGISTER_TIMEOUT_MS = 10_000;

/** Beyond these, a rejection ends only with a new version of its subject, or with time. */
const REJECTED_SUBJECTS_MAX = 200;
const REJECTIONS: readonly number[] = [
  RegistryErrorCode.INCOMPATIBLE_SCHEMA,
  RegistryErrorCode.INVALID_SCHEMA,
];

/** The values of the `format` parameter. */
const FORMATS: ReadonlyMap<SchemaType, readonly PrintStyle[]> = new Map([
  ['AVRO', ['resolved']],
  ['PROTOBUF', ['serialized', 'ignore_extensions']],
]);

type Printed = { readonly style: PrintStyle; readonly text: string };
type Success = Exclude<WriteResult, { kind: 'error' }>;

export class Registry implements Schemas {
  readonly settings: RegistrySettings;
  readonly #store: SchemaStore;
  readonly runOnWorker: JobRunner;
  readonly runTask: TaskRunner;
  readonly loader: SchemaLoader;
  readonly nowMs: () => number;
  readonly cacheBytes: number;
  readonly #matcher = new Matcher();
  readonly #parsed: BoundedCache<StoredSchema, LoadedSchema | RegistryError>;
  readonly #printed: BoundedCache<StoredSchema, Printed>;
  readonly #parsing = new Map<StoredSchema, Promise<LoadedSchema | RegistryError>>();
  /** By subject: the end of the last registration that is waiting or running. */
  readonly #queues = new Map<string, Promise<unknown>>();
  /** The subjects whose last registration was rejected, oldest first. */
  readonly #rejections = new Map<string, { isOver: boolean }>();

  constructor({ store, settings, runOnWorker, runTask, loader, nowMs, cacheBytes }: RegistryOptions) {
    this.cacheBytes = cacheBytes;
    this.#parsed = new BoundedCache(cacheBytes);
    this.#printed = new BoundedCache(cacheBytes);
    this.loader = loader;
    this.runTask = runTask;
    this.nowMs = nowMs;
    this.settings = settings;
    this.#store = store;
    this.runOnWorker = runOnWorker;
  }

  get state(): RegistryView {
    return this.#store.state;
  }

  catchUp(): Promise<void> {
    return this.#store.catchUp();
  }

  /** @throws RegistryError */
  async write(command: WriteCommand): Promise<Success> {
    const result = await this.#store.write(command);
    if (result.kind === 'error') throw new RegistryError(result.errorCode, result.message);
    return result;
  }

  findGuid(guid: string): readonly StoredSchema[] {
    const schemas = this.state.schemasByGuid(normalizeGuid(guid) ?? '');
    return schemas.toSorted((a, b) => Number(a.context > b.context) - Number(a.context < b.context));
  }

  findVersion(subject: string, version: number | 'latest'): SubjectVersion | null {
    const found = version === 'latest' ? this.state.latest(subject) : this.state.version(subject, version);
    return found?.isDeleted ? null : found;
  }

  newWork(): Work {
    return new Work(this.runOnWorker, this.loader);
  }

  /** Works on the local state. */
  submit(subject: string, input: SchemaInput, options: RegisterOptions, work = this.newWork()): Submission {
    const services = { state: this.state, settings: this.settings, matcher: this.#matcher, work };
    return new Submission(services, subject, input, options);
  }

  async lookUp(
    subject: string,
    input: SchemaInput,
    options: RegisterOptions = {},
  ): Promise<SubjectVersion | null> {
    await this.catchUp();
    const match: Match | null = await this.submit(subject, input, options).lookUp(false);
    return match?.version ?? null;
  }

  async register(
    subject: string,
    input: SchemaInput,
    options: RegisterOptions = {},
  ): Promise<SubjectVersion> {
    try {
      await this.catchUp();
    } catch (error) {
      // Producers register their schema when they start, and need no writer for one that is known.
      const known = await this.submit(subject, input, options).findRegistered();
      if (known === null) throw error;
      return known;
    }
    return this.registerAs(subject, input, options);
  }

  /**
   * A method of its own, so that the function does not keep the rejected schema in memory. A repair need not add a version:
   * the client may go back to a known schema. A new version may also come through another broker.
   */
  #acceptanceCheck(subject: string): () => boolean {
    const rejection = this.#rejections.getOrInsert(subject, { isOver: false });
    if (this.#rejections.size > REJECTED_SUBJECTS_MAX)
      this.#rejections.delete(this.#rejections.keys().next().value!);
    const latest = (): number => this.state.latest(subject)?.version ?? 0;
    const before = latest();
    return () => rejection.isOver || latest() > before;
  }

  /** As `register`, for a caller that has caught up. */
  async registerAs(subject: string, input: SchemaInput, options: RegisterOptions): Promise<SubjectVersion> {
    checkRuleSet(readRuleSet(input.ruleSet));
    checkSubject(subject, 'schema');
    // Concurrent registrations of one subject would make each other's checks stale.
    const deadlineMs = this.nowMs() + REGISTER_TIMEOUT_MS;
    const run = () =>
      this.#register(subject, input, options, deadlineMs).catch((error: unknown) => {
        if (error instanceof RegistryError && REJECTIONS.includes(error.errorCode))
          options.onRejected?.(subject, error, this.#acceptanceCheck(subject));
        throw error;
      });
    const registration = this.#queues.get(subject)?.then(run, run) ?? run();
    this.#queues.set(subject, registration);
    try {
      const version = await registration;
      const rejection = this.#rejections.get(subject);
      if (rejection !== undefined) rejection.isOver = true;
      this.#rejections.delete(subject);
      return version;
    } finally {
      if (this.#queues.get(subject) === registration) this.#queues.delete(subject);
    }
  }

  async #register(
    subject: string,
    input: SchemaInput,
    options: RegisterOptions,
    deadlineMs: number,
  ): Promise<SubjectVersion> {
    for (let attempt = 0; attempt < REGISTER_ATTEMPTS_MAX; attempt++) {
      if (this.nowMs() >= deadlineMs) {
        const message = `Other writes to subject '${subject}' took more than ${REGISTER_TIMEOUT_MS} ms`;
        throw new RegistryError(RegistryErrorCode.TIMEOUT, message);
      }
      const plan = await this.submit(subject, input, options).plan();
      if ('existing' in plan) return plan.existing;
      const result = await this.write(plan.command);
      if (result.kind !== 'registered') continue;
      const stored = this.state.version(subject, result.version);
      // Otherwise a concurrent request has erased it already.
      if (stored?.schema.id !== result.id) continue;
      this.#matcher.remember(stored.schema, plan.candidate);
      if (stored.schema.schema.length > LONG_SCHEMA_LENGTH) await this.loader.nextTurn();
      return stored;
    }
    const message = `Subject '${subject}' changed during each of ${REGISTER_ATTEMPTS_MAX} attempts to register`;
    throw new RegistryError(RegistryErrorCode.TIMEOUT, message);
  }

  sourceOf(schema: StoredSchema): SchemaSource {
    return resolveSource(this.state, schema.context, schema);
  }

  /** The text for a `format` parameter. A format that the schema's type lacks gives the stored text. */
  async print(schema: StoredSchema, format: string): Promise<string> {
    const { schemaType: type, references } = schema;
    const style = FORMATS.get(type)?.find((one) => one === format);
    if (style === undefined || (type === 'AVRO' && references.length === 0)) return schema.schema;
    const cached = this.#printed.get(schema);
    if (cached?.style === style) return cached.text;
    const job = { type, source: this.sourceOf(schema), isNew: false, style, digestStyles: [], check: null };
    const text = (await this.newWork().run(job)).printed!;
    this.#printed.set(schema, { style, text }, text.length + 200);
    return text;
  }

  async findTags(schema: StoredSchema, tags: readonly string[]): Promise<readonly TaggedEntity[]> {
    const { tagged } = await this.newWork().run({
      type: schema.schemaType,
      source: this.sourceOf(schema),
      isNew: false,
      style: null,
      digestStyles: [],
      check: null,
      tags,
    });
    return tagged;
  }

  async parse(schema: StoredSchema): Promise<LoadedSchema> {
    let parsed = this.#parsed.get(schema);
    if (parsed === undefined) {
      if (!this.#parsing.has(schema))
        this.#parsing.set(
          schema,
          this.#parse(schema).finally(() => this.#parsing.delete(schema)),
        );
      parsed = await this.#parsing.get(schema)!;
    }
    if (parsed instanceof RegistryError) throw parsed;
    return parsed;
  }

  async #parse(schema: StoredSchema): Promise<LoadedSchema | RegistryError> {
    let parsed: LoadedSchema | RegistryError;
    let steps = PARSED_ENTRY_STEPS;
    try {
      parsed = await this.loader.load(schema.schemaType, this.sourceOf(schema));
      steps += parsed.steps;
    } catch (error) {
      if (!(error instanceof SchemaError || error instanceof LimitError)) throw error;
      parsed = invalidSchema(error.message);
    }
    this.#parsed.set(schema, parsed, PARSED_BYTES_PER_STEP * steps);
    return parsed;
  }

  parsedIfCached(schema: StoredSchema): LoadedSchema | null {
    const parsed = this.#parsed.get(schema);
    return parsed === undefined || parsed instanceof RegistryError ? null : parsed;
  }
}
