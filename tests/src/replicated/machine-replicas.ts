/**
 * A machine of the product on each replica of one partition, while leaders are cut off with writes that no
 * other replica has. All time is simulated, and the seed determines the run.
 */
import { ErrorCode } from '../../../protocol';
import { isControl, producerIdOf, recordsOf } from '../../../protocol/batch';
import type { Host } from '../../../src/host/host';
import type { Machine, Outcome } from '../../../src/replicated/machine';
import { replayBatch } from '../../../src/replicated/records';
import { LogRuntime, type MachineLog } from '../../../src/replicated/runtime';
import { SeededRandom } from '../../sim/random';
import { PartitionCluster } from '../../support/partition-cluster';

const NODE_IDS = [1, 2, 3];

interface LoggedBatch {
  readonly batch: Buffer;
  readonly nextOffset: number;
  readonly producerId: number;
}

/** Runs a machine on a partition, as a broker does. */
export function runtimeOn<M extends Machine>(
  machine: M,
  log: MachineLog,
  host: Pick<Host, 'brokerTime'>,
  batchSizeBytesMax = () => 1 << 20,
): LogRuntime<M> {
  return new LogRuntime({
    machine,
    log,
    nowMs: () => host.brokerTime.nowMs(),
    batchSizeBytesMax,
    refusals: {
      notLeader: { errorCode: ErrorCode.NOT_COORDINATOR, message: 'elsewhere' },
      loading: { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, message: 'loading' },
    },
    onFailed: (error) => {
      throw error;
    },
  });
}

export interface MachineReplicasOptions<M extends Machine> {
  newMachine(): M;
  /** What follows from the log alone. A machine may have more, such as the sessions of its clients. */
  stateOf(machine: M): unknown;
  /** What others have learned from the machine. It never goes back, and ends at an offset that is committed. */
  toldOf?(machine: M): { readonly endOffset: number };
  /** How much the machine has that is not in its log, such as timers. After a reset: 0. */
  extraCount?(machine: M): number;
  /** A random operation of the product. */
  operation(machine: M, random: SeededRandom, nowMs: number): Omit<Outcome<unknown>, 'response'>;
}

export class MachineReplicas<M extends Machine> {
  readonly cluster: PartitionCluster;
  readonly random: SeededRandom;
  readonly runtimes = new Map<number, LogRuntime<M>>();
  readonly #options: MachineReplicasOptions<M>;
  /** Operations whose records were lost with their leader: without them, a run proves nothing. */
  lostCount = 0;
  keptCount = 0;

  constructor(seed: number, options: MachineReplicasOptions<M>) {
    this.#options = options;
    this.random = new SeededRandom(seed);
    this.cluster = new PartitionCluster({ seed });
    this.cluster.create();
    for (const nodeId of NODE_IDS) this.#attach(nodeId);
  }

  /**
   * Alternates between peace and a leader that is cut off, and compares all replicas after each of them. At
   * the end all machines start anew.
   */
  run(rounds: number): void {
    const { cluster, random } = this;
    for (let round = 0; round < rounds; round++) {
      const old = cluster.elected().leaderId;
      cluster.until(() => this.runtimes.get(old)!.isReady);
      this.#operate(old, random.below(12));
      if (random.chance(0.5)) cluster.pass(random.below(10));
      cluster.network.isolate(old);
      this.#operate(old, random.below(6));
      const next = cluster.elected(0, (id) => id !== old).leaderId;
      cluster.until(() => this.runtimes.get(next)!.isReady);
      this.#operate(next, random.below(12));
      cluster.network.heal();
      this.#compare();
    }
    for (const { machine } of this.runtimes.values()) this.#startAgain(machine);
  }

  #attach(nodeId: number): void {
    const machine = this.#options.newMachine();
    const { host } = this.cluster.node(nodeId).machine;
    this.runtimes.set(nodeId, runtimeOn(machine, this.cluster.replica(nodeId), host));
  }

  #operate(nodeId: number, count: number): void {
    for (let at = 0; at < count; at++) {
      this.runtimes.get(nodeId)!.operate(
        (machine, nowMs) => ({ ...this.#options.operation(machine, this.random, nowMs), response: null }),
        ({ refused }) => {
          if (refused === null) this.keptCount++;
          else this.lostCount++;
        },
      );
      if (this.random.chance(0.3)) this.cluster.pass(this.random.fraction());
      const told = this.#options.toldOf?.(this.runtimes.get(nodeId)!.machine);
      expect(told?.endOffset ?? 0).toBeLessThanOrEqual(this.cluster.replica(nodeId).highWatermark);
    }
  }

  /** Each machine must equal a new one that replays the committed log. */
  #compare(): void {
    const { cluster } = this;
    const isCalm = (): boolean => {
      const leader = cluster.leader();
      if (leader === undefined || !this.runtimes.get(leader.leaderId)!.isReady) return false;
      return NODE_IDS.every((id) => {
        const { endOffset, highWatermark } = cluster.replica(id);
        return endOffset === leader.endOffset && highWatermark === leader.endOffset;
      });
    };
    cluster.until(isCalm);
    cluster.pass(20);
    const { newMachine, stateOf, toldOf } = this.#options;
    const expected = this.#replayed(newMachine(), this.#committed());
    for (const [id, { machine }] of this.runtimes) {
      expect([id, stateOf(machine)]).toEqual([id, stateOf(expected)]);
      expect([id, toldOf?.(machine)]).toEqual([id, toldOf?.(expected)]);
    }
  }

  /** Replays parts of the log, the last record perhaps within a batch, and after each reset from the beginning. */
  #startAgain(machine: M): void {
    const { extraCount, newMachine, stateOf } = this.#options;
    const log = this.#committed();
    for (let part = 0; part < 10; part++) {
      machine.reset();
      expect(extraCount?.(machine) ?? 0).toBe(0);
      const count = this.random.below(log.length);
      const some = log.slice(0, count);
      expect(stateOf(this.#replayed(machine, some))).toEqual(stateOf(this.#replayed(newMachine(), some)));
      const { batch, producerId } = log[count]!;
      const records = isControl(batch, 0) ? [] : [...recordsOf(batch)];
      for (const record of records.slice(0, this.random.below(records.length + 1)))
        machine.replay(record, record.offset, producerId);
    }
  }

  #replayed(machine: M, log: readonly LoggedBatch[]): M {
    for (const { batch, nextOffset } of log) replayBatch(machine, batch, nextOffset);
    machine.committed?.(log.at(-1)?.nextOffset ?? 0);
    return machine;
  }

  #committed(): readonly LoggedBatch[] {
    const { cluster } = this;
    const log: LoggedBatch[] = [];
    let isRead = false;
    cluster.replica(1).replayCommitted(
      cluster.replica(1).startOffset,
      (batch, _baseOffset, nextOffset) =>
        log.push({ batch: Buffer.from(batch), nextOffset, producerId: producerIdOf(batch, 0) }),
      (error) => {
        expect(error).toBeNull();
        isRead = true;
      },
    );
    cluster.until(() => isRead);
    return log;
  }
}
