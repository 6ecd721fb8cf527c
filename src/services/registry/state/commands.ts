/** The writes of the registry. Commands and results are plain JSON, so that they can be sent to the writer. */
import type { Mode, SchemaContent, SchemasRecord, SubjectConfig } from './types';

export interface RegisterCommand {
  readonly kind: 'register';
  readonly subject: string;
  /** Printed and checked already. */
  readonly content: SchemaContent;
  /** null: the writer chooses. */
  readonly id: number | null;
  readonly version: number | null;
  /** Seed data: `id` and `version` are applied as in IMPORT mode, whatever the subject's mode is. */
  readonly isImport: boolean;
  /** `basisOf` the state that the checks used. If it has changed, the result is `stale`. null: no checks ran. */
  readonly basis: string | null;
}

/** In config and mode commands, a null subject is the default context. */
export type WriteCommand =
  | RegisterCommand
  | {
      readonly kind: 'delete-version';
      readonly subject: string;
      /** -1 for the latest. */
      readonly version: number;
      readonly isPermanent: boolean;
    }
  | { readonly kind: 'delete-subject'; readonly subject: string; readonly isPermanent: boolean }
  | {
      readonly kind: 'update-config';
      readonly subject: string | null;
      readonly config: SubjectConfig;
      /** Fields to remove. */
      readonly unset: readonly (keyof SubjectConfig)[];
    }
  | { readonly kind: 'delete-config'; readonly subject: string | null }
  | {
      readonly kind: 'set-mode';
      readonly subject: string | null;
      readonly mode: Mode;
      readonly isForced: boolean;
    }
  | { readonly kind: 'delete-mode'; readonly subject: string | null; readonly isRecursive: boolean }
  | { readonly kind: 'delete-context'; readonly context: string };

export type WriteResult =
  | { readonly kind: 'registered'; readonly id: number; readonly version: number }
  | { readonly kind: 'deleted'; readonly versions: readonly number[] }
  | { readonly kind: 'configured'; readonly config: SubjectConfig }
  | { readonly kind: 'done' }
  /** Nothing was written: catch up, check again and retry. */
  | { readonly kind: 'stale' }
  | { readonly kind: 'error'; readonly errorCode: number; readonly message: string };

export interface Decision {
  /** To be appended as one batch. Even without records, `result` may depend on uncommitted state. */
  readonly records: readonly SchemasRecord[];
  readonly result: WriteResult;
}
