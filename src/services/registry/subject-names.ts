/**
 * What the subject of a request stands for. An alias can change during any wait, so it is followed only here, in the same
 * step as the check of permissions. `Registry` takes subjects as they are (tests/tidy/bans.ts).
 */
import { contextOf, DEFAULT_CONTEXT, normalizeSubject, qualify, splitSubject } from './state/names';
import { resolveAlias } from './state/scopes';
import type { StoredSchema } from './state/types';
import type { RegistryView } from './state/view';

/**
 * The subject, or the target of its alias. All later work must use the result, and not the name.
 *
 * @param authorize  Throws if the caller lacks the permission. It is needed for the alias and for its target.
 */
export function authorizedSubject(
  state: RegistryView,
  name: string,
  authorize: (subject: string) => void,
): string {
  const named = normalizeSubject(name);
  authorize(named);
  const subject = resolveAlias(state, named);
  if (subject !== named) authorize(subject);
  return subject;
}

/** The subject itself, and for one without a context its namesakes in the other contexts. */
export function* namesakes(state: RegistryView, subject: string): Iterable<string> {
  yield subject;
  if (contextOf(subject) !== DEFAULT_CONTEXT) return;
  for (const context of state.contexts()) {
    if (context !== DEFAULT_CONTEXT) yield qualify(context, subject);
  }
}

/** A subject selects the context in which it has this id. It grants nothing: the subjects of the schema decide who reads it. */
export function schemaWithId(state: RegistryView, id: number, named: string): StoredSchema | null {
  const subject = resolveAlias(state, normalizeSubject(named));
  const { context, name } = splitSubject(subject);
  if (name === '') return state.schemaById(context, id);
  for (const each of namesakes(state, subject)) {
    const holder = state.versionsById(contextOf(each), id).find((version) => version.subject === each);
    if (holder !== undefined) return holder.schema;
  }
  return context === DEFAULT_CONTEXT ? state.schemaById(context, id) : null;
}
