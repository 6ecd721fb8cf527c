/** The authorization hook that every route calls. */

/**
 * - `describe`: see the subject in a list, and list its versions.
 * - `read`: read, look up or refer to its schemas, and test compatibility. An id is readable through any of its subjects.
 * - `register`: add a version.
 * - `delete`: delete versions or the subject.
 * - `describe-config`, `alter-config`: read or change its config or mode.
 */
export type RegistryAction = 'describe' | 'read' | 'register' | 'delete' | 'describe-config' | 'alter-config';

/**
 * The permissions of one request's caller. Subjects are qualified (`:.context:name`) outside the default context;
 * `splitSubject` separates the parts. null stands for a context or the whole registry.
 */
export interface RegistryAccess {
  /** For error messages, such as `User:alice`. */
  readonly principal?: string | undefined;
  /** A denial becomes error 40301, and may be logged. */
  may(action: RegistryAction, subject: string | null): boolean;
  /** The same decision without logging, for filtering lists. */
  sees(action: RegistryAction, subject: string | null): boolean;
  /** Whether the action is allowed on any subject. It is assumed if this is absent. */
  mayAny?(action: RegistryAction): boolean;
}

export const FULL_ACCESS: RegistryAccess = { may: () => true, sees: () => true };
