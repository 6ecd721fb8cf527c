/** The routes below `/config`, `/mode` and `/contexts`. */
import { nearest } from '../../../text/suggest';
import type { RegistryAction } from '../access';
import { readBody } from '../routing/body';
import type { Call } from '../routing/call';
import { checkRuleSet, readConfig } from '../state/content';
import { notPermitted, RegistryError, RegistryErrorCode, subjectNotFound } from '../state/errors';
import { type JsonFields, readString } from '../state/fields';
import { checkSubject, contextOf, GLOBAL_CONTEXT, GLOBAL_SCOPE, splitSubject } from '../state/names';
import { configInScope, DEFAULT_MODE, modeInScope } from '../state/scopes';
import { MODES, type Mode, type SubjectConfig } from '../state/types';

/** A subject, a context, or null for the default context. Aliases are not followed: they are set here. */
function scopeOf(call: Call, action: RegistryAction): string | null {
  const scope = call.qualify(call.params.subject ?? '');
  call.require(action, splitSubject(scope).name === '' ? null : scope);
  return scope === '' ? null : scope;
}

/** These scopes show the server's default while they have no record. */
const hasDefault = (scope: string | null): boolean => scope === null || contextOf(scope) === GLOBAL_CONTEXT;

const ownConfig = (call: Call, scope: string | null) =>
  call.state.config(scope) ?? (hasDefault(scope) ? {} : null);

const ownMode = (call: Call, scope: string | null) =>
  call.state.mode(scope) ?? (hasDefault(scope) ? DEFAULT_MODE : null);

const configJson = (call: Call, config: SubjectConfig): SubjectConfig => ({
  ...config,
  compatibilityLevel: config.compatibilityLevel ?? call.registry.settings.compatibilityLevel,
});

export function getConfig(call: Call): unknown {
  const scope = scopeOf(call, 'describe-config');
  const config = call.flag('defaultToGlobal') ? configInScope(call.state, scope) : ownConfig(call, scope);
  if (config !== null) return configJson(call, config);
  throw new RegistryError(
    RegistryErrorCode.CONFIG_NOT_FOUND,
    `Subject '${scope}' has no compatibility config of its own`,
  );
}

/** Bounds the comparisons that one request can cause. */
const [SUSPECTS_MAX, SUSPECT_LENGTH_MAX] = [20, 40];

/** Unknown fields are ignored as in Confluent, except one that misspells a known field, or a body of only those. */
function checkFieldNames(fields: JsonFields, known: readonly string[]): void {
  const names = Object.keys(fields);
  const unknown = names.filter((name) => !known.includes(name));
  for (const name of unknown.slice(0, SUSPECTS_MAX)) {
    const meant = name.length > SUSPECT_LENGTH_MAX ? null : nearest(name, known);
    if (fields[name] === null || (meant === null && unknown.length < names.length)) continue;
    const hint = meant === null ? `the fields are ${known.join(', ')}` : `did you mean ${meant}?`;
    const message = `Unknown config field ${JSON.stringify(name.slice(0, SUSPECT_LENGTH_MAX))}; ${hint}`;
    throw new RegistryError(RegistryErrorCode.INVALID_REQUEST, message);
  }
}

/** Merges; a field that is null or empty is removed. */
export async function updateConfig(call: Call): Promise<unknown> {
  const subject = scopeOf(call, 'alter-config');
  const sent = await readBody(call);
  // GET spells the level differently, and clients send its response back.
  const hasOnlyLevel =
    Object.hasOwn(sent, 'compatibilityLevel') &&
    sent.compatibilityLevel !== null &&
    !Object.hasOwn(sent, 'compatibility');
  const fields = hasOnlyLevel ? { ...sent, compatibility: sent.compatibilityLevel } : sent;
  const config = readConfig(fields, 'compatibility');
  checkFieldNames(sent, ['compatibility', ...Object.keys(config)]);
  checkRuleSet(config.defaultRuleSet);
  checkRuleSet(config.overrideRuleSet);
  checkSubject(subject ?? '', 'setting');
  const unset = (Object.keys(config) as (keyof SubjectConfig)[]).filter(
    (name) =>
      config[name] === undefined &&
      Object.hasOwn(fields, name === 'compatibilityLevel' ? 'compatibility' : name),
  );
  const result = await call.registry.write({ kind: 'update-config', subject, config, unset });
  const { compatibilityLevel, ...rest } = result.kind === 'configured' ? result.config : config;
  return { ...rest, compatibility: compatibilityLevel };
}

export async function deleteConfig(call: Call): Promise<unknown> {
  const subject = scopeOf(call, 'alter-config');
  const config = ownConfig(call, subject);
  if (config === null) throw subjectNotFound(subject!);
  await call.registry.write({ kind: 'delete-config', subject });
  return configJson(call, config);
}

export function getMode(call: Call): unknown {
  const scope = scopeOf(call, 'describe-config');
  const mode = call.flag('defaultToGlobal') ? modeInScope(call.state, scope) : ownMode(call, scope);
  if (mode !== null) return { mode };
  throw new RegistryError(RegistryErrorCode.MODE_NOT_FOUND, `Subject '${scope}' has no mode of its own`);
}

function checkModeMutable(call: Call): void {
  if (!call.registry.settings.isModeMutable) throw notPermitted('Mode changes are disabled on this registry');
}

export async function setMode(call: Call): Promise<unknown> {
  const subject = scopeOf(call, 'alter-config');
  const fields = await readBody(call);
  checkSubject(subject ?? '', 'setting');
  const text = readString(fields.mode, 'mode');
  const mode = text?.toUpperCase() as Mode;
  if (fields.mode !== null && !MODES.includes(mode))
    throw new RegistryError(
      RegistryErrorCode.INVALID_MODE,
      `Invalid mode: expected one of ${MODES.join(', ')}`,
    );
  if (mode === 'FORWARD' && subject !== GLOBAL_SCOPE)
    throw new RegistryError(RegistryErrorCode.INVALID_MODE, `Only ${GLOBAL_SCOPE} can have the mode FORWARD`);
  // An import chooses ids, which all subjects of a context share.
  if (mode === 'IMPORT') call.require('alter-config', null);
  checkModeMutable(call);
  await call.registry.write(
    text === undefined
      ? { kind: 'delete-mode', subject, isRecursive: false }
      : { kind: 'set-mode', subject, mode, isForced: call.flag('force') },
  );
  return { mode: text ?? null };
}

export async function deleteMode(call: Call): Promise<unknown> {
  const subject = scopeOf(call, 'alter-config');
  const mode = ownMode(call, subject);
  const isRecursive = call.flag('recursive');
  if (mode === null && !isRecursive) throw subjectNotFound(subject!);
  checkModeMutable(call);
  await call.registry.write({ kind: 'delete-mode', subject, isRecursive });
  return { mode: mode ?? undefined };
}

/** Without the permission for the whole registry, a caller sees the contexts of the subjects that it sees. */
export function listContexts(call: Call): unknown {
  const { state, access } = call;
  const prefix = call.text('contextPrefix') ?? '';
  let contexts = state.contexts().filter((context) => context.startsWith(prefix));
  if (!access.sees('describe', null)) {
    const visible = new Set(
      [...state.subjects()].filter((each) => access.sees('describe', each)).map(contextOf),
    );
    contexts = contexts.filter((context) => context === '.' || visible.has(context));
  }
  return call.page(contexts);
}

/** Accepts `name`, `.name` and `:.name:`. */
export function parseContext(text: string): string {
  const name = text.replace(/^:|:$/g, '');
  if (name.includes(':'))
    throw new RegistryError(RegistryErrorCode.BAD_REQUEST, 'A context name cannot contain a colon');
  return name.startsWith('.') ? name : `.${name}`;
}

export async function deleteContext(call: Call): Promise<void> {
  call.require('delete', null);
  await call.registry.write({ kind: 'delete-context', context: parseContext(call.params.context!) });
}
