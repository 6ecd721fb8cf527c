/**
 * Interface of state machines that are replicated by a log, modelled on Kafka's CoordinatorShard. An
 * operation reads the state and returns records and a response. The records are applied to the state at once
 * and appended to the partition; the response is sent when they are committed.
 */

import type { Verification } from '../partition/types';

/** One record of an internal topic. A null value is a tombstone. */
export interface MachineRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** The transaction that the records of an operation belong to. They take effect when it commits. */
export interface RecordsTransaction {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** See `Partition.verify`; without it the transaction is not verified. */
  readonly verification?: Verification | null | undefined;
}

/** The end of a transaction, as its coordinator decided it. */
export interface TransactionEnd {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly isCommit: boolean;
  readonly coordinatorEpoch: number;
  /** 2 and above: the marker has a newer epoch than the records of the transaction (KIP-890). */
  readonly transactionVersion: number;
}

export interface Outcome<Response> {
  /** Appended as one batch. Empty for a read, whose response waits until all state that it could see is committed. */
  readonly records: readonly MachineRecord[];
  readonly response: Response;
  readonly transaction?: RecordsTransaction | undefined;
  /** Appended as a marker, instead of records. */
  readonly end?: TransactionEnd | undefined;
  /**
   * Called instead of `replay`, once the records are proposed, for a machine that has them decoded or already
   * applied. All state that outlives the leadership must be the same as after a replay.
   */
  readonly apply?: ((baseOffset: number) => void) | undefined;
}

export interface Machine {
  /**
   * Called before new records are proposed, and never for a replay. null, or the rule that they break: the operation
   * then has a bug, and fails with UNKNOWN_SERVER_ERROR.
   */
  check?(records: readonly MachineRecord[]): string | null;
  /** Called before a batch that is read from the log, with the epoch of the leader that wrote it. */
  beginBatch?(leaderEpoch: number): void;
  /**
   * Applies one record, in log order. `offset` is the record's offset in the log. Must not fail on records
   * that operations returned. The record's memory is valid only during the call.
   *
   * @param producerId  Producer of its transaction, -1 for none. It takes effect at `endTransaction`.
   */
  replay(record: MachineRecord, offset: number, producerId: number): void;
  /** In log order with the records. Also called for producers without records here. */
  endTransaction?(producerId: number, isCommit: boolean): void;
  /** Called after the last record of each batch, with the offset after it: the state is consistent again. */
  endBatch?(endOffset: number): void;
  /** Called after `endBatch` if the batch is already committed: no state before it will be asked for. */
  skipEarlierStates?(): void;
  /**
   * Everything below `endOffset` is committed and applied. Called before the responses that wait for it;
   * while loading, only after all committed records have been replayed.
   */
  committed?(endOffset: number): void;
  /** Returns to the state of an empty log, before all records are replayed again. */
  reset(): void;
  /** The machine has state that is not in its log, such as timers: it is reset when leadership ends. */
  readonly isMoreThanItsLog?: boolean;
  /**
   * The leader deletes old records, even while a follower reads them. The remaining records hold the complete
   * state.
   */
  readonly prunesItsLog?: boolean;
}

/** Why an operation has no response. Error codes are Kafka's numbers. */
export interface Rejection {
  readonly errorCode: number;
  readonly message: string;
}

export type OperationResult<Response> =
  | { readonly refused: null; readonly response: Response }
  | { readonly refused: Rejection; readonly response: null };

/**
 * `placed` is for callers that go on to write only to this broker's disk. If the log has no other copy, a
 * journal position then suffices (`Partition.whenPlaced`); otherwise the commit is awaited.
 */
export type RespondWhen = 'committed' | 'placed';

export interface Runtime<M extends Machine> {
  /** Includes uncommitted records; read it only inside operations, or where stale results are allowed. */
  readonly machine: M;
  /** True when this node leads and has replayed the whole log. */
  readonly isReady: boolean;
  /** Operations run in call order. `done` is called once: after the commit, or with an error. */
  operate<Response>(
    operation: (machine: M, nowMs: number) => Outcome<Response>,
    done: (result: OperationResult<Response>) => void,
    respondWhen?: RespondWhen,
  ): void;
}
