/**
 * A producer with a transactional id, of either generation: how it gets its identity, writes, commits
 * positions of a group and ends a transaction, and what it may conclude from each answer.
 */
import {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  EndTxnRequest,
  EndTxnResponse,
  ErrorCode,
  errorName,
  InitProducerIdRequest,
  InitProducerIdResponse,
  type InputOf,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../../protocol';
import { check } from '../violation';
import { accept, ResponseError } from './client';
import { LostError } from './connection';
import { type Membership, rejoinCodes } from './member';
import { registerOf, type Share } from './positions';
import { type Batch, LOST, type Outcome, Producer, type Sending, type Target } from './producer';
import type { Scene } from './scene';
import type { Transaction } from './transactions';

const TIMEOUT_MS = 4_000;
const TRANSACTION = 1;
/** From this version on a producer may ask for the next epoch of its own identity (KIP-360). */
const INIT_VERSION_MIN = 3;
/** From this version on the member is checked (KIP-447). */
const MEMBER_VERSION = 3;

/**
 * From these versions on, writing adds a partition to the transaction, and each
 * transaction has its own epoch (KIP-890).
 */
const NEWER = { produce: [13, 13], end: [5, 5], positions: [5, 5] } as const;
const OLDER = { produce: [3, 11], end: [0, 4], positions: [MEMBER_VERSION, 4], add: [0, 3] } as const;

const fencedCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.PRODUCER_FENCED,
]);
/**
 * Another producer has taken over the transactional id, or the coordinator has given
 * up this one: it must start anew.
 */
const overCodes: ReadonlySet<number> = new Set<number>([
  ...fencedCodes,
  ...rejoinCodes,
  ErrorCode.INVALID_TXN_STATE,
  ErrorCode.TRANSACTION_ABORTABLE,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
]);

interface Identity {
  readonly id: number;
  readonly epoch: number;
}

/** This transaction cannot continue; the next producer with the same transactional id aborts what is open. */
export class OverError extends Error {
  override readonly name = 'OverError';

  constructor(
    message: string,
    readonly errorCode: number = ErrorCode.NONE,
  ) {
    super(message);
  }

  /** Another producer has taken over the transactional id. */
  get isFenced(): boolean {
    return fencedCodes.has(this.errorCode);
  }
}

/** Waits for all, so that the end of the transaction hides no violation. */
async function allOf(writes: readonly Promise<void>[]): Promise<void> {
  const results = await Promise.allSettled(writes);
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []));
  if (errors.length > 0) throw errors.find((error) => !(error instanceof OverError)) ?? errors[0];
}

export class TransactionalProducer extends Producer {
  protected timeoutMs = TIMEOUT_MS;
  readonly #isNewer: boolean;
  #identity: Identity | null = null;
  #transaction: Transaction | null = null;
  /** `Scene.rewinds` when it got its identity. */
  #rewinds = 0;
  #count = 0;
  /** Next sequence in this epoch. */
  readonly #sequences = new Map<Target['ledger'], number>();
  readonly #joined = new Set<string>();
  /** Requests whose answers are not awaited. */
  readonly #strays: Promise<unknown>[] = [];

  constructor(
    scene: Scene,
    name: string,
    readonly transactionalId: string,
  ) {
    super(scene, name);
    this.#isNewer = this.random.chance(0.5) && scene.plan.hasOldTransactions !== true;
  }

  /** Gets an identity if there is none, runs `work`, and recovers when that fails. False: it failed. */
  async attempt(work: () => Promise<void>): Promise<boolean> {
    try {
      if (this.#identity === null && (await this.introduce()) === null) return false;
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof OverError)) throw error;
      this.note(() => `goes no further: ${error.message}`);
      if (error.isFenced) this.onFenced();
      if (error.isFenced) await this.#comeBack();
      // After a commit with an unknown outcome the producer cannot abort.
      else if (this.#transaction?.outcome !== 'open' && this.random.chance(0.5)) await this.#abort();
      else this.#identity = null;
      return false;
    }
  }

  protected onFenced(): void {}

  /** The process dies in the middle of its transaction. The next attempt is that of its successor. */
  protected abandon(): void {
    this.#identity = null;
  }

  /** The producer stops. A successor aborts an open transaction, or the coordinator does after its timeout. */
  async retire(): Promise<void> {
    await Promise.all(this.#strays);
    if (this.random.chance(0.5)) await this.introduce();
  }

  /**
   * A batch may be missing or still in flight, so the older generation needs a new epoch before it can
   * continue. Some producers end here instead, without an early successor.
   */
  async #abort(): Promise<void> {
    try {
      await this.end(false);
      if (this.#isNewer) return;
      if (this.random.chance(0.5)) await this.introduce(true);
      else this.#identity = null;
      if (this.#identity === null) await this.scene.rest(100);
    } catch (error) {
      if (!(error instanceof OverError)) throw error;
      this.#identity = null;
    }
  }

  /**
   * Fences the previous producer of this transactional id and waits until its transaction has ended.
   * @param isBump  Asks for the next epoch of the present identity, which only its owner gets.
   * @returns null: the run is over.
   */
  async introduce(isBump = false): Promise<true | null> {
    const present = isBump ? this.#identity : null;
    return this.insist(async () => {
      const exchange = { request: InitProducerIdRequest, response: InitProducerIdResponse };
      const { transactionalId } = this;
      const old = { producerId: present?.id ?? -1, producerEpoch: present?.epoch ?? -1 };
      const body = { transactionalId, transactionTimeoutMs: this.timeoutMs, ...old };
      const requesting = { versionMin: INIT_VERSION_MIN, waitMs: TIMEOUT_MS };
      const response = await this.request(
        await this.coordinatorOf(transactionalId, TRANSACTION),
        exchange,
        body,
        requesting,
      );
      this.#goOn(response.errorCode, `InitProducerId of ${transactionalId}`);
      this.#become({ id: response.producerId, epoch: response.producerEpoch });
      return true as const;
    });
  }

  begin(): Transaction {
    this.#transaction = this.scene.transactions.begin(`${this.name}#${++this.#count}`);
    this.#joined.clear();
    return this.#transaction;
  }

  /** Sends a batch to some partition until it is acknowledged. @throws OverError */
  async writeSomewhere(): Promise<void> {
    await this.writeTo(await this.#nextTarget());
  }

  /** Like real clients, sends batches to up to `count` partitions without waiting in between. @throws OverError */
  async writeInParallel(count: number): Promise<void> {
    const targets = new Map<Target['ledger'], Target>();
    for (let left = count; left > 0; left--) {
      const target = await this.#nextTarget();
      targets.set(target.ledger, target);
    }
    if (this.random.chance(0.3)) await this.#writeTogether([...targets.values()]);
    else await allOf([...targets.values()].map((target) => this.writeTo(target)));
  }

  /**
   * Pipelines two requests, each with a batch for every partition, to the leader of the first one. The first request also
   * has a batch outside the transaction, which the protocol allows.
   */
  async #writeTogether(targets: readonly Target[]): Promise<void> {
    if (!this.#isNewer) await allOf(targets.map((target) => this.#join(target)));
    const other = await this.#nextTarget();
    const connection = await this.insist(() => this.leaderOf(targets[0]!));
    if (connection === null) throw new OverError(`${targets[0]!.topicName} is gone`);
    const partOf = (target: Target, batch: Batch) => ({ target, ...batch });
    const firsts = targets.map((target) =>
      partOf(target, this.#newBatch(target, this.#sequences.get(target.ledger) ?? 0)),
    );
    const seconds = firsts.map(({ sequence, target, values }) =>
      partOf(target, this.#newBatch(target, sequence + values.length)),
    );
    const plain = targets.some(({ ledger }) => ledger === other.ledger)
      ? []
      : [partOf(other, this.batch(other, { id: -1, epoch: -1, sequence: -1 }))];
    const [early, late] = await Promise.all([
      this.sendAll(connection, [...firsts, ...plain], -1, this.#sending),
      this.sendAll(connection, seconds, -1, this.#sending),
    ]);
    for (const batch of plain)
      if (early.at(-1)!.errorCode === ErrorCode.NONE) this.told(other, batch, early.at(-1)!);
    const finish = async (target: Target, at: number): Promise<void> => {
      const isLateStored = late[at]!.errorCode === ErrorCode.NONE;
      await this.#deliver(target, firsts[at]!, early[at]).catch((error: unknown) => {
        // librdkafka has reported the first batch as delivered by now. Its retry shows whether the log has it.
        const isMissing =
          error instanceof OverError && error.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
        check(
          !(isLateStored && isMissing) || this.scene.rewinds > 0,
          () => `overtaken: ${target.ledger.name}: ${firsts[at]!.values[0]} is missing before its successor`,
        );
        throw error;
      });
      await this.#deliver(target, seconds[at]!, isLateStored ? late[at] : undefined);
    };
    await allOf(targets.map(finish));
  }

  async #nextTarget(): Promise<Target> {
    const target = await this.target(true, !this.#isNewer);
    if (target === null) throw new OverError('the run is over');
    return target;
  }

  /** @throws OverError */
  async writeTo(target: Target): Promise<void> {
    if (!this.#isNewer) await this.#join(target);
    const first = this.#newBatch(target, this.#sequences.get(target.ledger) ?? 0);
    // In the older generation, a single broker that has rejected nothing takes any first sequence, as Kafka does.
    const isOvertaken = this.#isNewer && this.scene.has('parallelWrites') && this.random.chance(0.1);
    if (!isOvertaken) return this.#deliver(target, first);
    const second = this.#newBatch(target, first.sequence + first.values.length);
    await this.#sendTooEarly(target, second);
    await this.#deliver(target, first);
    await this.#deliver(target, second);
  }

  #newBatch(target: Target, sequence: number): Batch {
    const transaction = this.#transaction!;
    const batch = this.batch(target, { ...this.#identity!, sequence, transaction });
    transaction.wrote(batch.values);
    return batch;
  }

  get #sending(): Sending {
    const [versionMin, versionMax] = this.#isNewer ? NEWER.produce : OLDER.produce;
    return { versionMin, versionMax, transactionalId: this.transactionalId };
  }

  /** The batch before this one went astray, and could never be written if this one were accepted. */
  async #sendTooEarly(target: Target, { bytes, sequence, values }: Batch): Promise<void> {
    const connection = await this.insist(() => this.leaderOf(target));
    if (connection === null) return;
    const { errorCode } = await this.send(connection, target, bytes, -1, this.#sending);
    check(
      errorCode !== ErrorCode.NONE || this.scene.rewinds > 0,
      () =>
        `once: ${target.ledger.name}: ${values[0]}, sequence ${sequence}, is accepted before its predecessor`,
    );
  }

  /** @param earlier  The outcome of a first attempt that the caller has made. */
  async #deliver(target: Target, batch: Batch, earlier?: Outcome): Promise<void> {
    const transaction = this.#transaction!;
    const isImpatient = this.random.chance(0.05);
    const attempt = async (): Promise<Outcome> => {
      const connection = await this.leaderOf(target);
      if (connection === null) throw new OverError(`${target.topicName} is gone`);
      const sent = this.send(connection, target, batch.bytes, -1, this.#sending);
      if (!isImpatient) return sent;
      this.#strays.push(sent);
      throw new OverError('a batch that may come later');
    };
    const known = [earlier];
    const outcome = await this.insist(async () => {
      const responded = known.pop() ?? (await attempt());
      if (responded === LOST) throw new LostError('Produce');
      this.#goOn(responded.errorCode, `Produce of ${transaction.name}`);
      return responded;
    });
    if (outcome === null) throw new OverError('the run is over');
    this.told(target, batch, outcome);
    transaction.partitions.add(target.ledger.name);
    this.#sequences.set(target.ledger, batch.sequence + batch.values.length);
  }

  /** Commits the position of the group within the transaction. @throws OverError */
  async commitPosition(member: Membership, share: Share, offset: number): Promise<void> {
    const { scene, transactionalId } = this;
    const transaction = this.#transaction!;
    const { id: producerId, epoch: producerEpoch } = this.#identity!;
    const { groupId } = member;
    if (!this.#isNewer) await this.#joinGroup(groupId);
    const metadata = `${transaction.name}.${transaction.positions.length}`;
    const key = registerOf(groupId, share);
    const commit = scene.commits.begin(key, offset, metadata, scene.world.scheduler.nowMs);
    commit.isRefused = true;
    transaction.positions.push(commit);
    const exchange = { request: TxnOffsetCommitRequest, response: TxnOffsetCommitResponse };
    const partitions = [
      { partitionIndex: share.index, committedOffset: offset, committedMetadata: metadata },
    ];
    const body = {
      transactionalId,
      groupId,
      producerId,
      producerEpoch,
      generationIdOrMemberEpoch: member.generationId,
      memberId: member.memberId,
      topics: [{ name: share.topicName, partitions }],
    };
    const [versionMin, versionMax] = this.#isNewer ? NEWER.positions : OLDER.positions;
    await this.#untilDone(async () => {
      const node = await this.coordinatorOf(groupId);
      const response = await this.request(node, exchange, body, { versionMin, versionMax });
      this.#goOn(response.topics[0]!.partitions[0]!.errorCode, `TxnOffsetCommit of ${key}`);
    });
    this.note(() => `${transaction.name} moves ${key} to ${offset}`);
  }

  /** @throws OverError  The transaction ended the other way, or its outcome is unknown. */
  async end(isCommit: boolean): Promise<void> {
    const transaction = this.#transaction!;
    const { id: producerId, epoch: producerEpoch } = this.#identity!;
    const { transactionalId } = this;
    const body = { transactionalId, producerId, producerEpoch, committed: isCommit };
    if (isCommit) transaction.requestsCommit();
    let attempts = 0;
    const [versionMin, versionMax] = this.#isNewer ? NEWER.end : OLDER.end;
    const exchange = { request: EndTxnRequest, response: EndTxnResponse };
    const requesting = { versionMin, versionMax, waitMs: TIMEOUT_MS };
    await this.#untilDone(async () => {
      const node = await this.coordinatorOf(transactionalId, TRANSACTION);
      attempts++;
      const response = await this.request(node, exchange, body, requesting);
      // After a retry it is unknown whether the first request had already ended the transaction.
      // Up to v1, a broker may have retried it by forwarding.
      const isFirst = attempts === 1 && this.versionOf(EndTxnRequest, versionMin, versionMax) > 1;
      if (overCodes.has(response.errorCode) && isFirst) transaction.ended(false, 0);
      this.#goOn(response.errorCode, `EndTxn of ${transaction.name}`);
      if (!this.#isNewer) return;
      check(response.producerId >= 0, () => `EndTxn of ${transactionalId} gives no epoch to go on with`);
      this.#become({ id: response.producerId, epoch: response.producerEpoch });
    });
    transaction.ended(isCommit, this.scene.world.scheduler.nowMs);
    this.note(() => `${transaction.name} is ${transaction.outcome}`);
    // With one epoch for all transactions, a request that is still in flight would end the next one.
    if (!this.#isNewer && attempts > 1) this.#identity = null;
    if (this.#isNewer && this.random.chance(0.1))
      this.#strays.push(this.#requestAgain(transaction.name, body));
  }

  /** A fenced producer comes back and asks to commit: it must be refused, whatever its successor does. */
  async #comeBack(): Promise<void> {
    const { id: producerId, epoch: producerEpoch } = this.#identity!;
    this.#identity = null;
    const transaction = this.#transaction;
    if (transaction?.outcome !== 'aborted') return;
    const body = { transactionalId: this.transactionalId, producerId, producerEpoch, committed: true };
    const errorCode = await this.#sendLate(body);
    this.note(() => `${transaction.name} comes back: ${errorCode}`);
    check(errorCode !== ErrorCode.NONE, () => `atomic: ${transaction.name} is committed after it was fenced`);
  }

  /** Repeats the request to end, now or later: the answer is the same, unless the producer has gone on. */
  async #requestAgain(name: string, body: InputOf<typeof EndTxnRequest>): Promise<void> {
    const errorCode = await this.#sendLate(body);
    const isDenied = errorCode === ErrorCode.INVALID_TXN_STATE;
    check(
      !isDenied,
      () => `atomic: ${name} has ended, and its producer is told otherwise when it asks again`,
    );
  }

  /** @returns -1: no answer. */
  async #sendLate(body: InputOf<typeof EndTxnRequest>): Promise<number> {
    const [versionMin, versionMax] = this.#isNewer ? NEWER.end : OLDER.end;
    const exchange = { request: EndTxnRequest, response: EndTxnResponse };
    await this.scene.rest(this.random.pick([0, 10, 200]));
    try {
      const node = await this.coordinatorOf(this.transactionalId, TRANSACTION);
      const response = await this.request(node, exchange, body, {
        versionMin,
        versionMax,
        waitMs: TIMEOUT_MS,
      });
      return response.errorCode;
    } catch (error) {
      if (!(error instanceof LostError || error instanceof ResponseError)) throw error;
      return -1;
    }
  }

  #goOn(errorCode: number, what: string): void {
    // Each restored node has its own floor for ids, so a later coordinator may fence a zombie with a new id.
    const mayBeReplaced =
      this.scene.rewinds > 0 && this.scene.plan.transactionalProducers.some((count) => count > 1);
    const isForgotten =
      errorCode === ErrorCode.INVALID_PRODUCER_ID_MAPPING &&
      (this.#rewinds < this.scene.rewinds || mayBeReplaced);
    if (isForgotten || overCodes.has(errorCode))
      throw new OverError(`${what}: ${errorName(errorCode)}`, errorCode);
    accept(errorCode, what);
  }

  #become(identity: Identity): void {
    this.#rewinds = this.scene.rewinds;
    this.#identity = identity;
    this.#sequences.clear();
    this.note(() => `is producer ${identity.id}/${identity.epoch}`);
  }

  async #join(target: Target): Promise<void> {
    const { topicName, index } = target;
    const name = `${topicName}-${index}`;
    if (this.#joined.has(name)) return;
    this.#joined.add(name);
    const exchange = { request: AddPartitionsToTxnRequest, response: AddPartitionsToTxnResponse };
    const body = {
      transactions: [],
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.#identity!.id,
      v3AndBelowProducerEpoch: this.#identity!.epoch,
      v3AndBelowTopics: [{ name: topicName, partitions: [index] }],
    };
    const [versionMin, versionMax] = OLDER.add;
    await this.#untilDone(async () => {
      const node = await this.coordinatorOf(this.transactionalId, TRANSACTION);
      const response = await this.request(node, exchange, body, { versionMin, versionMax });
      const { partitionErrorCode } = response.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!;
      const mayBeGone = partitionErrorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && this.scene.rewinds > 0;
      if (mayBeGone && (await this.leaderOf(target)) === null) throw new OverError(`${name} is gone`);
      this.#goOn(partitionErrorCode, 'AddPartitionsToTxn');
    });
  }

  async #joinGroup(groupId: string): Promise<void> {
    if (this.#joined.has(groupId)) return;
    this.#joined.add(groupId);
    const { transactionalId } = this;
    const { id: producerId, epoch: producerEpoch } = this.#identity!;
    const exchange = { request: AddOffsetsToTxnRequest, response: AddOffsetsToTxnResponse };
    await this.#untilDone(async () => {
      const node = await this.coordinatorOf(transactionalId, TRANSACTION);
      const body = { transactionalId, producerId, producerEpoch, groupId };
      this.#goOn((await this.request(node, exchange, body)).errorCode, 'AddOffsetsToTxn');
    });
  }

  async #untilDone(attempt: () => Promise<void>): Promise<void> {
    const done = await this.insist(async () => {
      await attempt();
      return true;
    });
    if (done === null) throw new OverError('the run is over');
  }
}
