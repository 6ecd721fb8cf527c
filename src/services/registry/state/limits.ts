/** Limits on the growth that clients request. Stored records are never checked, so a topic above them still loads. */
import { notPermitted, RegistryError, RegistryErrorCode } from './errors';
import { contextOf, DEFAULT_CONTEXT } from './names';
import { contextBytes, schemaBytes, settingBytes, versionBytes } from './sizes';
import type { RegistryState } from './state';
import type { SchemaContent } from './types';

export interface RegistryLimits {
  readonly subjectsMax: number;
  /** Besides the default context. */
  readonly contextsMax: number;
  /** Returns null if the growth fits, else the error message. */
  readonly memory: { check(addedBytes: number, mayUseReserve: boolean): string | null };
}

/** A longer subject would not fit in a URL once it is percent-encoded, and so could not be deleted. */
const SUBJECT_SIZE_BYTES_MAX = 4096;
const CONTEXT_SIZE_BYTES_MAX = 255;

function checkSize(kind: string, name: string, sizeBytesMax: number): void {
  if (Buffer.byteLength(name) <= sizeBytesMax) return;
  const message = `The name of the ${kind} exceeds the limit of ${sizeBytesMax} bytes`;
  throw new RegistryError(RegistryErrorCode.INVALID_SUBJECT, message);
}

/** Names that another registry has stored stay usable. */
function checkNames(state: RegistryState, subject: string): void {
  const context = contextOf(subject);
  if (!state.hasContext(context)) checkSize('context', context, CONTEXT_SIZE_BYTES_MAX);
  if (state.versions(subject).length === 0) checkSize('subject', subject, SUBJECT_SIZE_BYTES_MAX);
}

function checkMemory(limits: RegistryLimits, addedBytes: number, isKnown: boolean): void {
  const message = limits.memory.check(addedBytes, isKnown);
  if (message !== null) throw notPermitted(message);
}

/** @throws RegistryError */
export function checkNewVersion(
  state: RegistryState,
  limits: RegistryLimits,
  subject: string,
  { id, content }: { readonly id: number; readonly content: SchemaContent },
): void {
  checkNames(state, subject);
  const { contextsMax, subjectsMax } = limits;
  const context = contextOf(subject);
  const isKnown = state.versions(subject).length > 0;
  if (!isKnown && state.counts.subjects >= subjectsMax)
    throw notPermitted(
      `The limit of ${subjectsMax} subjects is reached (registry.subjects.max); soft-deleted ones count`,
    );
  if (!state.hasContext(context) && state.contexts().length > contextsMax)
    throw notPermitted(`The limit of ${contextsMax} contexts is reached (registry.contexts.max)`);
  let addedBytes = versionBytes(subject);
  if (state.schemaById(context, id) === null) addedBytes += schemaBytes(context, content);
  if (context !== DEFAULT_CONTEXT && state.maxId(context) === 0) addedBytes += contextBytes(context);
  checkMemory(limits, addedBytes, isKnown);
}

/** For a config or a mode. @throws RegistryError */
export function checkSetting<Value extends object | string>(
  state: RegistryState,
  limits: RegistryLimits,
  scope: string | null,
  [before, after]: readonly [Value | null, Value],
): void {
  if (before === null) checkNames(state, scope ?? '');
  const isKnown = scope === null || before !== null || state.versions(scope).length > 0;
  checkMemory(limits, settingBytes(scope, after) - settingBytes(scope, before), isKnown);
}
