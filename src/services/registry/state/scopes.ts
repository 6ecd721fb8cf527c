/** Which config, mode and alias apply to a subject. */
import { notPermitted } from './errors';
import { contextOf, GLOBAL_SCOPE, qualify, referencedSubject } from './names';
import type { SubjectConfig } from './types';
import type { RegistryView } from './view';

export const DEFAULT_MODE = 'READWRITE';

const contextScope = (subject: string | null): string | null => qualify(contextOf(subject), '') || null;

/** The first record counts, whole: the subject's, its context's, the global one. */
export const configInScope = (state: RegistryView, subject: string | null): SubjectConfig =>
  state.config(subject) ?? state.config(contextScope(subject)) ?? state.config(GLOBAL_SCOPE) ?? {};

export const modeInScope = (state: RegistryView, subject: string | null): string =>
  state.mode(subject) ?? state.mode(contextScope(subject)) ?? state.mode(GLOBAL_SCOPE) ?? DEFAULT_MODE;

/** In FORWARD mode another registry chooses the ids, so registrations are imports. */
export const isImportMode = (mode: string): boolean => mode === 'IMPORT' || mode === 'FORWARD';

/** The target of the subject's alias, or else the subject. An alias of an alias is not followed. */
export function resolveAlias(state: RegistryView, subject: string): string {
  const alias = state.config(subject)?.alias;
  return alias === undefined ? subject : referencedSubject(contextOf(subject), alias);
}

export function checkWritable(state: RegistryView, subject: string | null): void {
  if (!modeInScope(state, subject).startsWith('READONLY')) return;
  throw notPermitted(
    `${subject === null ? 'The default context' : `Subject ${subject}`} is in read-only mode`,
  );
}

export function checkRegisterMode(state: RegistryView, subject: string, hasId: boolean): void {
  checkWritable(state, subject);
  const mode = modeInScope(state, subject);
  if (hasId && !isImportMode(mode))
    throw notPermitted(`Subject ${subject} is not in import mode, so the request cannot have an id`);
  if (!hasId && mode !== DEFAULT_MODE)
    throw notPermitted(`Subject ${subject} is not in read-write mode, so the request needs an id`);
}
