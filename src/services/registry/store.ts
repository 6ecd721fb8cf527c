/**
 * The interface between the registry's routes and its storage.
 *
 * A store feeds the records of `_schemas` to `RegistryState.apply(record, offset)`. Its single writer runs
 * `decide(state, command, writer)` on a state that includes all earlier writes, and appends the records as one batch.
 */
import type { WriteCommand, WriteResult } from './state/commands';
import type { RegistryView } from './state/view';

export interface SchemaStore {
  /** Committed records only; may lag behind the writer. May be another object after any `await`. */
  readonly state: RegistryView;
  /**
   * Resolves when `state` includes every write that was acknowledged before the call.
   *
   * @throws RegistryError  STORE_ERROR, TIMEOUT, FORWARDING_FAILED or NO_LEADER.
   */
  catchUp(): Promise<void>;
  /**
   * Runs the command on the writer. Resolves when everything that the decision saw or wrote is committed and
   * included in `state`. After a rejection the command may or may not have taken effect.
   *
   * @throws RegistryError  As `catchUp`, or SCHEMA_TOO_LARGE if the records do not fit in a batch.
   */
  write(command: WriteCommand): Promise<WriteResult>;
}
