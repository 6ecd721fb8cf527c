/**
 * Runs one replicated machine on one partition.
 *
 * Loading means to replay committed records. Followers do so all the time, so that they are ready soon after
 * they become leader. The machine is ready when this replica leads and has replayed its whole log: operations
 * then see the writes of all earlier leaders. Operations run one after another. Each proposes its records
 * before it applies them, so a refused operation changes nothing. After a later failure (leadership lost,
 * disk) the only way to undo them is to reset the machine and replay the log.
 */

import { ErrorCode } from '../../protocol';
import { assert } from '../base/assert';
import type { MonotonicClock, Timer } from '../host/host';
import type { MachinePartition, PartitionListener } from '../partition/types';
import type { Machine, OperationResult, Outcome, Rejection, RespondWhen, Runtime } from './machine';
import { encodeMachineBatch, replayBatch } from './records';

/** The part of a partition that a runtime uses. */
export type MachineLog = Pick<
  MachinePartition,
  | 'listen'
  | 'propose'
  | 'replayCommitted'
  | 'isLeader'
  | 'startOffset'
  | 'endOffset'
  | 'isOnlyCopy'
  | 'whenPlaced'
>;

/** The log of a machine that deletes the records that its snapshots have superseded. */
export type PrunedLog = MachineLog & Pick<MachinePartition, 'deleteRecords' | 'highWatermark'>;

export interface RuntimeOptions<M extends Machine> {
  readonly machine: M;
  readonly log: MachineLog;
  /** The broker's clock, for the timestamps of records and for operations. */
  readonly nowMs: () => number;
  /** Largest batch of one operation; a larger one is refused before it changes anything. */
  readonly batchSizeBytesMax: () => number;
  readonly refusals: {
    /** This node does not lead the partition. */
    readonly notLeader: Rejection;
    /** This node leads the partition, but has not replayed all of it yet. */
    readonly loading: Rejection;
  };
  /** Operations that take longer get REQUEST_TIMED_OUT but may be committed. Absent: no limit. */
  readonly waitLimit?: { readonly timeoutMs: number; readonly clock: MonotonicClock };
  /** Called each time the machine becomes ready. */
  readonly onReady?: () => void;
  /** An operation has failed `Machine.check`. The machine stays in service. */
  readonly onInvalid?: (rule: string) => void;
  /** The log cannot be read, or the machine does not accept a record. The machine stays out of service. */
  readonly onFailed: (error: Error) => void;
}

/** A response that waits until the log is committed up to `endOffset`. */
interface Ticket {
  readonly endOffset: number;
  /** Time of the request, on `waitLimit.clock`. */
  readonly requestedMs: number;
  isCommitted: boolean;
  isDropped: boolean;
  /** The response was sent early or timed out. The ticket stays, so that the machine learns of the commit. */
  hasResponse: boolean;
  settle(refusal: Rejection | null): void;
}

export class LogRuntime<M extends Machine> implements Runtime<M>, PartitionListener {
  readonly machine: M;
  readonly #options: RuntimeOptions<M>;
  readonly #log: MachineLog;
  /** The partition reported that it leads and that its log has no uncommitted entries of earlier leaders. */
  #isLeading = false;
  #isReady = false;
  #isLoading = false;
  #hasFailed = false;
  /** The log was replaced during a load, whose result is useless. */
  #isStale = false;
  /** The machine's state includes all records below this offset. */
  #replayedOffset: number;
  /** In log order. A read that saw uncommitted state comes after the write that it saw. */
  #tickets: Ticket[] = [];
  /** One timer for all tickets; null while no response waits. */
  #timer: Timer | null = null;

  /** Registers as the partition's listener and starts to load. */
  constructor(options: RuntimeOptions<M>) {
    this.machine = options.machine;
    this.#options = options;
    this.#log = options.log;
    this.#replayedOffset = options.log.startOffset;
    this.#log.listen(this);
    this.#catchUp();
  }

  get isReady(): boolean {
    return this.#isReady && this.#log.isLeader;
  }

  /** This replica leads, and is ready once it has replayed the rest of its log. */
  get isLoading(): boolean {
    return this.#log.isLeader && !this.#isReady && !this.#hasFailed;
  }

  onLeading(): void {
    this.#isLeading = true;
    this.#catchUp();
  }

  onFollowing(): void {
    this.#isLeading = false;
    this.#drop(this.#options.refusals.notLeader);
    this.#catchUp();
  }

  onReplaced(): void {
    // A running load has read part of the old log. After a failed one, the new log may be readable.
    this.#isStale = this.#isLoading;
    this.#hasFailed = false;
    this.machine.reset();
    this.#replayedOffset = this.#log.startOffset;
    this.#isReady = false;
    this.#catchUp();
  }

  onRecovered(): void {
    this.#catchUp();
  }

  onCommitted(batch: Buffer, baseOffset: number, nextOffset: number): void {
    // Skips batches that this machine wrote itself or that a running load will reach.
    if (this.#isReady || this.#isLoading || this.#hasFailed || nextOffset <= this.#replayedOffset) return;
    if (baseOffset !== this.#replayedOffset) {
      this.#catchUp();
      return;
    }
    const failure = this.#replay(batch, nextOffset);
    if (failure === null) this.#replayedTo(nextOffset);
    else this.#fail(failure);
  }

  operate<Response>(
    operation: (machine: M, nowMs: number) => Outcome<Response>,
    done: (result: OperationResult<Response>) => void,
    respondWhen: RespondWhen = 'committed',
  ): void {
    const { refusals, nowMs: clock } = this.#options;
    if (!this.isReady) {
      done({ refused: this.isLoading ? refusals.loading : refusals.notLeader, response: null });
      return;
    }
    const nowMs = clock();
    const outcome = operation(this.machine, nowMs);
    const { end, records, response } = outcome;
    const settle = (refused: Rejection | null): void =>
      done(refused === null ? { refused, response } : { refused, response: null });
    if (records.length === 0 && end === undefined) {
      this.#awaitCommitted(settle, respondWhen);
      return;
    }
    const broken = this.machine.check?.(records) ?? null;
    if (broken !== null) {
      this.#options.onInvalid?.(broken);
      settle({ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, message: `The record is invalid: ${broken}.` });
      return;
    }
    const batch = encodeMachineBatch(outcome, nowMs);
    const batchSizeBytesMax = this.#options.batchSizeBytesMax();
    if (batch.length > batchSizeBytesMax) {
      const message = `The operation needs ${batch.length} bytes in its log; the limit is ${batchSizeBytesMax}.`;
      settle({ errorCode: ErrorCode.RECORD_LIST_TOO_LARGE, message });
      return;
    }
    this.#write(batch, outcome, settle, respondWhen);
  }

  /** Detaches from the partition permanently; waiting operations fail. */
  close(): void {
    this.#log.listen(null);
    this.#isLeading = false;
    this.#hasFailed = true;
    this.#isStale = false;
    this.#timer?.cancel();
    this.#drop(this.#options.refusals.notLeader);
  }

  #write(batch: Buffer, outcome: Outcome<unknown>, settle: Ticket['settle'], respondWhen: RespondWhen): void {
    const { apply, end, records, transaction } = outcome;
    const expectedOffset = this.#replayedOffset;
    let ticket: Ticket | null = null;
    const baseOffset = this.#log.propose(
      batch,
      (errorCode) => {
        if (ticket === null) settle(this.#refusalOf(errorCode));
        else this.#settled(ticket, errorCode);
      },
      { verification: transaction?.verification, transactionVersion: end?.transactionVersion },
    );
    if (baseOffset < 0) return;
    assert(baseOffset === expectedOffset, 'another writer appended to the log of this machine');
    const offset = baseOffset + (end === undefined ? records.length : 1);
    if (apply !== undefined) {
      apply(baseOffset);
    } else if (end !== undefined) {
      this.machine.endTransaction?.(end.producerId, end.isCommit);
    } else {
      const producerId = transaction?.producerId ?? -1;
      for (const [at, record] of records.entries()) this.machine.replay(record, baseOffset + at, producerId);
    }
    this.machine.endBatch?.(offset);
    this.#replayedOffset = offset;
    ticket = this.#wait(false, settle);
    if (respondWhen === 'placed') this.#respondWhenPlaced(ticket);
  }

  /** The ticket stays in the list, like one that timed out. */
  #respondWhenPlaced(ticket: Ticket): void {
    if (!this.#log.isOnlyCopy) return;
    this.#log.whenPlaced(() => {
      if (ticket.hasResponse || ticket.isDropped) return;
      ticket.hasResponse = true;
      ticket.settle(null);
    });
  }

  #awaitCommitted(settle: Ticket['settle'], respondWhen: RespondWhen): void {
    if (this.#tickets.length === 0) {
      settle(null);
      return;
    }
    const ticket = this.#wait(true, settle);
    if (respondWhen === 'placed') this.#respondWhenPlaced(ticket);
  }

  #wait(isCommitted: boolean, settle: Ticket['settle']): Ticket {
    const { waitLimit } = this.#options;
    const ticket = {
      endOffset: this.#replayedOffset,
      requestedMs: waitLimit?.clock.nowMs() ?? 0,
      isCommitted,
      isDropped: false,
      hasResponse: false,
      settle,
    };
    this.#tickets.push(ticket);
    if (this.#timer === null) this.#setTimer();
    return ticket;
  }

  #setTimer(): void {
    const { waitLimit } = this.#options;
    const first = this.#tickets.find(({ hasResponse }) => !hasResponse);
    if (waitLimit === undefined || first === undefined) return;
    const { clock, timeoutMs } = waitLimit;
    const run = (): void => this.#expireTickets(timeoutMs, clock.nowMs());
    this.#timer = clock.after(Math.max(first.requestedMs + timeoutMs - clock.nowMs(), 0), run);
  }

  #expireTickets(timeoutMs: number, nowMs: number): void {
    this.#timer = null;
    const late = this.#tickets.filter((one) => !one.hasResponse && one.requestedMs + timeoutMs <= nowMs);
    for (const ticket of late) ticket.hasResponse = true;
    this.#setTimer();
    const message = `The operation was not committed within ${timeoutMs} ms.`;
    for (const ticket of late) ticket.settle({ errorCode: ErrorCode.REQUEST_TIMED_OUT, message });
  }

  /** A batch of this machine is committed, or its outcome is unknown. */
  #settled(ticket: Ticket, errorCode: ErrorCode): void {
    if (ticket.isDropped) return;
    if (errorCode !== ErrorCode.NONE) {
      this.#drop(this.#refusalOf(errorCode));
      this.#catchUp();
      return;
    }
    ticket.isCommitted = true;
    while (this.#tickets[0]?.isCommitted) {
      const first = this.#tickets.shift()!;
      this.machine.committed?.(first.endOffset);
      if (!first.hasResponse) first.settle(null);
    }
  }

  /** Leaves service. Uncommitted records that were applied cannot be undone, so the machine is then reset. */
  #drop(refusal: Rejection): void {
    const dropped = this.#tickets;
    const holdsMore = this.#isReady && this.machine.isMoreThanItsLog === true;
    this.#tickets = [];
    this.#isReady = false;
    if (dropped.length === 0 && !holdsMore) return;
    for (const ticket of dropped) ticket.isDropped = true;
    this.machine.reset();
    this.#replayedOffset = this.#log.startOffset;
    for (const ticket of dropped) if (!ticket.hasResponse) ticket.settle(refusal);
  }

  #catchUp(): void {
    if (this.#isLoading || this.#isReady || this.#hasFailed) return;
    this.#isLoading = true;
    let failure: Error | null = null;
    this.#log.replayCommitted(
      this.#replayedOffset,
      (batch, _baseOffset, nextOffset) => {
        failure ??= this.#replay(batch, nextOffset);
      },
      (error, nextOffset) => {
        this.#isLoading = false;
        // The runtime was closed during the load.
        if (this.#hasFailed) return;
        if (this.#isStale || this.#isOvertaken) return this.onReplaced();
        failure ??= error;
        if (failure === null) this.#replayedTo(nextOffset);
        else this.#fail(failure);
      },
    );
  }

  /** Records that the last load needed have been deleted, so it has failed or skipped them. */
  get #isOvertaken(): boolean {
    return (
      this.machine.prunesItsLog === true && !this.#hasFailed && this.#log.startOffset > this.#replayedOffset
    );
  }

  /** null, or why the machine does not accept the batch. */
  #replay(batch: Buffer, nextOffset: number): Error | null {
    try {
      replayBatch(this.machine, batch, nextOffset);
      this.machine.skipEarlierStates?.();
      return null;
    } catch (error) {
      return error as Error;
    }
  }

  #replayedTo(offset: number): void {
    this.#replayedOffset = offset;
    this.machine.committed?.(offset);
    // A failed append may still be in the log and be committed later: its end is unknown until then.
    if (!this.#isLeading || this.#isReady || offset !== this.#log.endOffset) return;
    this.#isReady = true;
    this.#options.onReady?.();
  }

  #refusalOf(errorCode: ErrorCode): Rejection {
    const { notLeader } = this.#options.refusals;
    if (errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) return notLeader;
    return { errorCode, message: 'The log for this operation is not accepting records.' };
  }

  #fail(error: Error): void {
    this.#hasFailed = true;
    this.#isReady = false;
    this.#options.onFailed(error);
  }
}
