/** The steps of a look-up and of a registration that come before the write. */
import { isOversized } from '../../schema/text-size';
import { findIncompatibilities, type Incompatibilities, IncompatibleSchemaError } from './compatibility';
import { type Candidate, findExact, type Matcher, prepare } from './matching';
import type { RegisterOptions, SchemaInput } from './schemas';
import type { RegistrySettings } from './settings';
import { pinReferences, resolveSource } from './sources';
import type { RegisterCommand } from './state/commands';
import {
  isSameContent,
  mergeMetadata,
  mergeRuleSets,
  normalizeReferences,
  readMetadata,
  readRuleSet,
  versionProperty,
  withVersionProperty,
} from './state/content';
import { invalidSchema } from './state/errors';
import { contextOf } from './state/names';
import { basisOf, nextVersion, RECORD_SIZE_BYTES_MAX, schemaTooLarge } from './state/register';
import { checkRegisterMode, configInScope, isImportMode, modeInScope } from './state/scopes';
import type { SchemaContent, SubjectConfig, SubjectVersion } from './state/types';
import type { RegistryView } from './state/view';
import type { Work } from './work';

export interface Services {
  readonly state: RegistryView;
  readonly settings: RegistrySettings;
  readonly matcher: Matcher;
  readonly work: Work;
}

export interface Match {
  readonly version: SubjectVersion;
  /** The stored content is the client's, byte for byte once printed. */
  readonly isExact: boolean;
}

export type Plan =
  | { readonly existing: SubjectVersion }
  | { readonly command: RegisterCommand; readonly candidate: Candidate };

const isEmpty = ({ schema }: SchemaContent): boolean => schema.trim() === '';

/**
 * One client's schema and the subject as it was when the request began. The state may move on while jobs run, so
 * the constructor reads everything that the outcome depends on.
 */
export class Submission {
  readonly #config: SubjectConfig;
  readonly #all: readonly SubjectVersion[];
  readonly #live: readonly SubjectVersion[];
  readonly #content: SchemaContent;
  readonly #normalize: boolean;
  #printed: Candidate | null = null;

  /** @throws RegistryError  INVALID_SCHEMA */
  constructor(
    private readonly services: Services,
    private readonly subject: string,
    private readonly input: SchemaInput,
    private readonly options: RegisterOptions,
  ) {
    const { state } = services;
    this.#config = configInScope(state, subject);
    this.#all = [...state.versions(subject)];
    this.#live = this.#all.filter(({ isDeleted }) => !isDeleted);
    this.#normalize = options.normalize === true || this.#config.normalize === true;
    const references = pinReferences(state, contextOf(subject), input.references ?? []);
    this.#content = {
      schemaType: input.schemaType ?? 'AVRO',
      schema: input.schema,
      references: this.#normalize ? normalizeReferences(references) : references,
      metadata: readMetadata(input.metadata),
      ruleSet: readRuleSet(input.ruleSet),
    };
  }

  /** Tries the schema as sent, then with the metadata and rules that a registration would add. */
  async lookUp(includesDeleted: boolean): Promise<Match | null> {
    if (isEmpty(this.#content)) return null;
    const versions = includesDeleted ? this.#all : this.#live;
    const found = await this.#find(this.#content, versions, true);
    if (found !== null || this.#live.length === 0) return found;
    const inherited = this.#inherit(this.#content);
    return isSameContent(inherited, this.#content) ? null : this.#find(inherited, versions, true);
  }

  async test(previous: readonly SubjectVersion[]): Promise<string[]> {
    if (isEmpty(this.#content)) throw invalidSchema('the schema is empty');
    return (await this.#check(await this.#prepare(this.#content, this.#validatesNew), previous)).messages;
  }

  get #validatesNew(): boolean {
    return this.#config.validateNewSchemas ?? this.services.settings.validatesNewSchemas ?? true;
  }

  /** The live version that makes this registration a repetition. No mode forbids it. */
  async findRegistered(): Promise<SubjectVersion | null> {
    const { defaultMetadata, overrideMetadata, defaultRuleSet, overrideRuleSet } = this.#config;
    if (defaultMetadata ?? overrideMetadata ?? defaultRuleSet ?? overrideRuleSet) return null;
    const { id = -1, version = 0 } = this.input;
    if (isEmpty(this.#content) || (version > 0 && id < 0)) return null;
    const versions = (version === -1 ? this.#live.slice(-1) : this.#live).filter(
      (each) => (id < 0 || each.schema.id === id) && (version <= 0 || each.version === version),
    );
    return (await this.#find(this.#content, versions, false))?.version ?? null;
  }

  async plan(): Promise<Plan> {
    const { subject } = this;
    const { state } = this.services;
    const { id = -1, version = 0 } = this.input;
    const isSeed = this.options.isImport ?? false;
    const isImport = isSeed || isImportMode(modeInScope(state, subject));
    const next = nextVersion(state, subject);
    const content = isImport ? this.#content : this.#complete(version, next);
    const basis = basisOf(state, subject, content.references);

    const registered = await this.findRegistered();
    if (registered !== null) return { existing: registered };
    if (!isSeed) checkRegisterMode(state, subject, id >= 0);
    if (isEmpty(content)) throw invalidSchema('the schema is empty');
    const candidate = await this.#prepare(content, id < 0 && this.#validatesNew);
    if (candidate.content.schema.length > RECORD_SIZE_BYTES_MAX) throw schemaTooLarge();
    if (version === 0) {
      const found = await this.#find(
        content,
        this.#live.filter(({ schema }) => id < 0 || schema.id === id),
        false,
      );
      if (found !== null) return { existing: found.version };
    }
    const found = isImport ? null : await this.#check(candidate, this.#live);
    if (found?.messages.length) throw new IncompatibleSchemaError(subject, found);
    if (!isImport && version > 0 && version !== next)
      throw invalidSchema(`version ${version} is not the subject's next version, ${next}`);
    const command: RegisterCommand = {
      kind: 'register',
      subject,
      content: candidate.content,
      id: id < 0 ? null : id,
      version: version > 0 ? version : version < 0 ? next : null,
      isImport: isSeed,
      basis,
    };
    return { command, candidate };
  }

  /** A request without a schema changes only the metadata or rules of the latest version. */
  #complete(requestedVersion: number, next: number): SchemaContent {
    const latest = this.#live.at(-1)?.schema;
    let content = this.#content;
    if (isEmpty(content) && latest !== undefined)
      content = {
        ...content,
        schemaType: latest.schemaType,
        schema: latest.schema,
        references: this.#normalize ? normalizeReferences(latest.references) : latest.references,
      };
    content = this.#inherit(content);
    if (requestedVersion === 0 && versionProperty(content.metadata) === null) return content;
    return { ...content, metadata: withVersionProperty(content.metadata, next) };
  }

  #inherit(content: SchemaContent): SchemaContent {
    const config = this.#config;
    const latest = this.#live.at(-1)?.schema;
    return {
      ...content,
      metadata: mergeMetadata(
        config.defaultMetadata,
        content.metadata ?? latest?.metadata,
        config.overrideMetadata,
      ),
      ruleSet: mergeRuleSets(
        config.defaultRuleSet,
        content.ruleSet ?? latest?.ruleSet,
        config.overrideRuleSet,
      ),
    };
  }

  /** Within one submission, contents that are not empty differ only in metadata and rules. */
  async #prepare(content: SchemaContent, isNew: boolean): Promise<Candidate> {
    const { state, work } = this.services;
    if (this.#printed === null && isOversized(content.schema, RECORD_SIZE_BYTES_MAX)) throw schemaTooLarge();
    if (this.#printed === null || isNew) {
      const source = resolveSource(state, contextOf(this.subject), content, isNew);
      this.#printed = await prepare(work, content, source, {
        isNew,
        requiresImports: isNew && this.#config.validateFields === true,
        normalize: this.#normalize,
      });
    }
    if (isNew && isEmpty(this.#printed.content))
      throw invalidSchema('the schema has only comments; check that its line ends were kept');
    return { ...this.#printed, content: { ...content, schema: this.#printed.content.schema } };
  }

  async #find(
    content: SchemaContent,
    versions: readonly SubjectVersion[],
    isLookUp: boolean,
  ): Promise<Match | null> {
    const { state, work, matcher } = this.services;
    // Most clients send the text as it is stored.
    const asSent = this.#normalize ? null : findExact(content, versions);
    if (asSent !== null) return { version: asSent, isExact: true };
    if (versions.length === 0 && !isLookUp) return null;
    const candidate = await this.#prepare(content, false);
    const exact = findExact(candidate.content, versions);
    if (exact !== null) return { version: exact, isExact: true };
    const version = await matcher.find(state, work, candidate, {
      versions,
      isLookUp,
      normalize: this.#normalize,
    });
    return version && { version, isExact: false };
  }

  #check(candidate: Candidate, previous: readonly SubjectVersion[]): Promise<Incompatibilities> {
    const { state, work, settings } = this.services;
    return findIncompatibilities(state, work, { candidate, config: this.#config, settings, previous });
  }
}
