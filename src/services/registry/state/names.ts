/** Subjects and contexts. `:.c:name` is a subject in the context `.c`; those of the default context have no prefix. */
import { RegistryError, RegistryErrorCode } from './errors';

export const DEFAULT_CONTEXT = '.';
/** Starts a subject prefix that matches in every context. */
export const ALL_CONTEXTS = ':*:';
/** Holds only config and mode, which apply to every context without its own. */
export const GLOBAL_CONTEXT = '.__GLOBAL';
export const GLOBAL_SCOPE = `:${GLOBAL_CONTEXT}:`;

export interface SubjectName {
  readonly context: string;
  /** Empty for the context itself. */
  readonly name: string;
}

export function splitSubject(subject: string): SubjectName {
  if (!subject.startsWith(':.')) return { context: DEFAULT_CONTEXT, name: subject };
  const end = subject.indexOf(':', 2);
  if (end === -1) return { context: subject.slice(1), name: '' };
  return { context: subject.slice(1, end), name: subject.slice(end + 1) };
}

export const contextOf = (subject: string | null): string =>
  subject === null ? DEFAULT_CONTEXT : splitSubject(subject).context;

export const qualify = (context: string, name: string): string =>
  context === DEFAULT_CONTEXT ? name : `:${context}:${name}`;

/** The one spelling that the state uses: `:.:name` becomes `name`, and `:.c` becomes `:.c:`. */
export function normalizeSubject(subject: string): string {
  if (!subject.startsWith(':.')) return subject;
  // Repeated prefixes go too, or the result would be normalized again when its record is read.
  let start = 0;
  while (subject.startsWith(':.:', start)) start += ':.:'.length;
  const { context, name } = splitSubject(subject.slice(start));
  return qualify(context, name);
}

/** An unqualified reference or alias stays in the context of the schema or subject that has it. */
export const referencedSubject = (context: string, subject: string): string =>
  subject.startsWith(':.') ? normalizeSubject(subject) : qualify(context, subject);

/** Whether a change of mode for `scope` concerns the subject. The null and global scopes cover all contexts. */
export function isInScope(subject: string, scope: string | null): boolean {
  if (scope === null || scope === GLOBAL_SCOPE || scope === subject) return true;
  return scope === qualify(contextOf(subject), '');
}

/** Only config and mode may be set in the global context. */
export function checkSubject(subject: string, use: 'schema' | 'setting'): void {
  const { context, name } = splitSubject(subject);
  const isReserved =
    name === '__GLOBAL' || name === '__EMPTY' || (use === 'schema' && context === GLOBAL_CONTEXT);
  if (!isReserved && !subject.startsWith(ALL_CONTEXTS) && !/\p{Cc}|\p{Cs}/u.test(subject)) return;
  const message = `Invalid subject ${JSON.stringify(subject.slice(0, 300))}: it is reserved or has control characters`;
  throw new RegistryError(RegistryErrorCode.INVALID_SUBJECT, message);
}
