/**
 * Transactional producers, some of them fenced, against one broker that crashes, restarts and has its clock
 * moved by days; requests may arrive late. The seed determines the run. `Ledger` has the checks.
 */
import assert from 'node:assert/strict';
import { ErrorCode, errorName } from '../../../../protocol';
import {
  automaticTopic,
  CONSUMER_OFFSETS_TOPIC_NAME,
  TRANSACTION_STATE_TOPIC_NAME,
} from '../../../../src/metadata/internal-topics';
import type { FetchOutcome, Partition } from '../../../../src/partition/types';
import { SeededRandom } from '../../../sim/random';
import { Lifetime } from '../../../sim/scheduler';
import { BrokerWorld } from '../../../support/broker-world';
import { CommittedReader } from '../../../support/committed-reader';
import { assertOnce, Ledger } from './ledger';
import {
  type Call,
  GROUP,
  PARTITION_COUNT,
  Producer,
  READ_TOPIC,
  type Steps,
  shownResponse,
  TOPIC,
} from './producer';

const ID_COUNT = 3;
const TIMEOUT_MS = 3_000;
/** Time after which a client gives up on a response. */
const MAX_WAIT_MS = 700;
/** Time until every abandoned transaction is aborted. */
const QUIET_MS = 3 * TIMEOUT_MS + 5_000;

interface Thread {
  readonly name: string;
  readonly steps: Steps<void>;
  /** Number of the call whose response the client waits for. */
  waitsFor: number;
}

export class TransactionChaos {
  readonly lines: string[] = [];
  readonly #world: BrokerWorld;
  readonly #random: SeededRandom;
  /** Partitions verify transactions with the coordinator. */
  readonly #isVerified: boolean;
  readonly ledger = new Ledger();
  readonly #clients = new Lifetime();
  readonly #threads = new Set<Thread>();
  readonly #isTracing: boolean;
  /** The current instance of each transactional id. */
  readonly #owners = new Map<string, { readonly instance: number; readonly producerEpoch: number }>();
  #instances = 0;
  /** Instances that are still to start. No faults occur after the last one. */
  #planned = 0;
  #calls = 0;
  #delivered = 0;
  #life = 0;
  #isDown = false;

  constructor(seed: number, isTracing = false) {
    this.#isTracing = isTracing;
    this.#random = new SeededRandom(seed);
    this.#isVerified = this.#random.chance(0.6);
    this.#world = new BrokerWorld({
      seed,
      config: {
        'transaction.state.log.num.partitions': '2',
        'offsets.topic.num.partitions': '2',
        'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
        // Without verification, only epochs fence old producers.
        'transaction.partition.verification.enable': String(this.#isVerified),
      },
    });
  }

  /** Rejects at the first broken promise. */
  async run(): Promise<void> {
    await this.#start();
    const random = this.#random;
    const crashes = random.below(4);
    for (let nth = 0; nth < ID_COUNT; nth++) this.#launch(`id${nth}`, nth, random.chance(0.6) ? 2 : 1);
    for (let nth = 0; nth <= crashes; nth++) {
      this.#pass(random.between(200, 2_500));
      if (nth === crashes) continue;
      this.#waitForTrouble();
      await this.#crash();
    }
    while (this.#threads.size + this.#planned > 0) this.#pass(1_000);
    this.#pass(QUIET_MS);
    this.#check();
  }

  async #start(): Promise<void> {
    await this.#world.start();
    const { config } = this.#world.broker.services;
    const topics = [CONSUMER_OFFSETS_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME];
    await this.#world.create(
      topics.map((name) => automaticTopic(name, config)),
      { isAutomatic: true },
    );
    await this.#world.create([{ name: TOPIC, numPartitions: PARTITION_COUNT }]);
    await this.#world.create([{ name: READ_TOPIC, numPartitions: ID_COUNT }]);
    if (!this.#random.chance(0.2)) return;
    const updates = [{ name: 'transaction.version', level: 0, upgradeType: 'safe-downgrade' as const }];
    const request = { updates, validateOnly: false, timeoutMs: 5_000 };
    await this.#world.until(new Promise((resolve) => this.#world.metadata.updateFeatures(request, resolve)));
  }

  /** A new instance takes over the id at any time. */
  #launch(transactionalId: string, place: number, version: 1 | 2): void {
    const random = this.#random.split();
    const instance = this.#instances++;
    const producer = new Producer({
      random,
      ledger: this.ledger,
      transactionalId,
      version,
      timeoutMs: TIMEOUT_MS,
      place,
      isVerified: this.#isVerified,
      isSucceeded: () => this.#owners.get(transactionalId)?.instance !== instance,
      initialised: (producerEpoch) => {
        const owner = this.#owners.get(transactionalId);
        if (owner !== undefined && owner.producerEpoch > producerEpoch) return;
        this.#owners.set(transactionalId, { instance, producerEpoch });
      },
    });
    const steps = producer.run(random.between(2, 8));
    const thread = { name: `${transactionalId}/${instance}`, steps, waitsFor: -1 };
    this.#threads.add(thread);
    this.#goOn(thread, undefined);
    if (!random.chance(0.6)) return;
    const delayMs = random.below(2_500);
    this.#planned++;
    this.#world.world.scheduler.after(delayMs, this.#clients, () => {
      this.#planned--;
      this.#launch(transactionalId, place, version);
    });
  }

  #goOn(thread: Thread, response: unknown): void {
    const { done, value } = thread.steps.next(response);
    if (done === true) this.#threads.delete(thread);
    else this.#call(thread, value);
  }

  #call(thread: Thread, call: Call): void {
    const { scheduler } = this.#world.world;
    const number = this.#calls++;
    thread.waitsFor = number;
    const responded = (response: unknown): void => {
      if (thread.waitsFor !== number) return;
      thread.waitsFor = -1;
      if (call.kind === 'request') this.#note(`${thread.name} ${call.name}: ${shownResponse(response)}`);
      this.#goOn(thread, response);
    };
    if (call.kind === 'pause') {
      scheduler.after(call.durationMs, this.#clients, () => responded(undefined));
      return;
    }
    const random = this.#random;
    const isLate = call.mayBeLate === 'surely' || (call.mayBeLate && random.chance(0.04));
    const delayMs = isLate ? random.below(4_000) : random.exponential(0.5);
    scheduler.after(delayMs, this.#clients, () => this.#deliver(call, responded));
    scheduler.after(MAX_WAIT_MS, this.#clients, () => responded(null));
  }

  #deliver(call: Call & { kind: 'request' }, responded: (response: unknown) => void): void {
    // The response is lost; the client notices by its timeout.
    if (this.#isDown) return;
    // Ends of transactions take the most steps.
    if (/^(commit|abort)/.test(call.name) || this.#random.chance(0.1)) this.#delivered++;
    const life = this.#life;
    const { scheduler } = this.#world.world;
    call.run(this.#world.broker.services, (response) => {
      if (life !== this.#life) return;
      scheduler.after(this.#random.exponential(0.5), this.#clients, () => responded(response));
    });
  }

  /** Runs until a request has arrived that the crash may interrupt. */
  #waitForTrouble(): void {
    const { scheduler } = this.#world.world;
    const before = this.#delivered;
    const untilMs = scheduler.nowMs + 500;
    scheduler.runUntil(() => this.#delivered !== before || scheduler.nowMs > untilMs);
    scheduler.advance(this.#random.fraction() * 3);
  }

  async #crash(): Promise<void> {
    this.#life++;
    this.#isDown = true;
    const kind = this.#random.pick(['power', 'process'] as const);
    this.#note(`${kind} crash`);
    await this.#world.crash(kind);
    this.#isDown = false;
    this.#note('started');
  }

  /** Lets time pass, and sometimes checks what readers see. */
  #pass(durationMs: number): void {
    let leftMs = durationMs;
    while (leftMs > 0) {
      const stepMs = Math.min(leftMs, 200);
      this.#world.world.scheduler.advance(stepMs);
      leftMs -= stepMs;
      const index = this.#random.below(PARTITION_COUNT);
      const read = this.#read(index);
      if (read !== null) this.ledger.read(`${TOPIC}-${index}`, read.values, read.lastStableOffset);
    }
  }

  #check(): void {
    const readable = new Map<string, readonly string[]>();
    for (let index = 0; index < PARTITION_COUNT; index++) {
      const name = `${TOPIC}-${index}`;
      const { all, lastStableOffset, values } = this.#read(index)!;
      this.ledger.read(name, values, lastStableOffset);
      const { highWatermark } = this.#partition(index);
      assert.equal(lastStableOffset, highWatermark, `${name}: a transaction hangs`);
      assertOnce(name, all);
      readable.set(name, values);
    }
    this.ledger.check(readable);
    const positions = this.#positions();
    for (const [topicPartition, position] of positions.entries())
      this.ledger.verifyPosition(`id${topicPartition}`, position);
  }

  #partition(index: number): Partition {
    return this.#world.partition(TOPIC, index);
  }

  /** null without a leader. */
  #read(index: number): Read | null {
    const read: Read = { values: [], all: [], lastStableOffset: 0 };
    const reader = new CommittedReader((record, isCommitted) => {
      read.all.push(String(record.value));
      if (isCommitted) read.values.push(String(record.value));
    });
    for (let offset = 0; ;) {
      const outcome = this.#fetch(index, offset);
      const { errorCode, lastStableOffset } = outcome;
      if (errorCode !== ErrorCode.NONE) {
        assert.equal(errorName(errorCode), 'NOT_LEADER_OR_FOLLOWER');
        return null;
      }
      const nextOffset = reader.take(outcome);
      outcome.release();
      read.lastStableOffset = lastStableOffset;
      if (nextOffset < 0 || nextOffset >= lastStableOffset) return read;
      offset = nextOffset;
    }
  }

  #fetch(index: number, offset: number): FetchOutcome {
    const isolation = 'read_committed';
    const request = { sizeBytesMax: 1 << 20, atLeastOne: true, currentLeaderEpoch: -1, lastFetchedEpoch: -1 };
    let outcome: FetchOutcome | null = null;
    this.#partition(index).fetch({ ...request, offset, isolation }, (fetched) => {
      outcome = fetched;
    });
    this.#world.world.scheduler.runUntil(() => outcome !== null);
    return outcome!;
  }

  #positions(): number[] {
    const partitionIndexes = Array.from({ length: ID_COUNT }, (_, topicPartition) => topicPartition);
    let positions: number[] | null = null;
    this.#world.broker.services.groups.fetchOffsets(
      {
        groupId: GROUP,
        memberId: null,
        memberEpoch: -1,
        requireStable: true,
        topics: [{ name: READ_TOPIC, partitionIndexes }],
      },
      ({ errorCode, topics }) => {
        assert.equal(errorCode, ErrorCode.NONE);
        positions = topics[0]!.partitions.map((one) => {
          assert.equal(one.errorCode, ErrorCode.NONE, `position ${one.partitionIndex}: a transaction hangs`);
          return one.committedOffset;
        });
      },
    );
    this.#world.world.scheduler.runUntil(() => positions !== null);
    return positions!;
  }

  #note(line: string): void {
    if (this.#isTracing) this.lines.push(`${this.#world.world.scheduler.nowMs.toFixed(1)} ${line}`);
  }
}

interface Read {
  /** Records of committed transactions. */
  readonly values: string[];
  /** Records of all transactions. */
  readonly all: string[];
  lastStableOffset: number;
}
