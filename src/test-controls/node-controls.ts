/** Stops and restarts single nodes of the brokers under test. */
import type { RunningBroker } from '../broker/broker';
import { isRunning } from './common/control-client';
import { TestControlError } from './common/errors';
import type { TestWorld } from './storage';

interface PendingStart {
  readonly done: Promise<void>;
  abandon(reason: Error): void;
}

export class NodeControls {
  /** By node id. A node finishes starting only when a majority of the voters is up. */
  readonly #starts = new Map<number, PendingStart>();
  #isClosed = false;

  /** @param releaseFailed  Frees the storage of a broker whose stop has failed. */
  constructor(
    private readonly world: () => TestWorld,
    private readonly releaseFailed: (broker: RunningBroker) => Promise<void>,
  ) {}

  async stop(nodeId: number): Promise<void> {
    const index = this.#indexOf(nodeId);
    await this.#abandon(nodeId);
    await this.world().brokers[index]!.stop();
  }

  /**
   * Starts a stopped node on its port and data. Resolves when it serves clients, or at once if that needs voters that
   * are still stopped: otherwise a test that starts the nodes one by one would wait forever for the first.
   */
  async start(nodeId: number): Promise<void> {
    const index = this.#indexOf(nodeId);
    if (this.#isClosed)
      throw new TestControlError(`node ${nodeId} cannot start: the whole broker was stopped`);
    if (!this.#isUp(nodeId)) this.#starts.set(nodeId, this.#begin(index, nodeId));
    if (this.#hasQuorum) await Promise.all(Array.from(this.#starts.values(), ({ done }) => done));
  }

  /** Aborts the starts that are in progress. */
  async abandonStarts(): Promise<void> {
    await Promise.all([...this.#starts.keys()].map((nodeId) => this.#abandon(nodeId)));
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.abandonStarts();
  }

  #begin(index: number, nodeId: number): PendingStart {
    const { promise: abandoned, reject: abandon } = Promise.withResolvers<never>();
    abandoned.catch(() => {});
    const start = async (): Promise<void> => {
      // Waits for a stop in progress. One that failed, as on a failing disk, leaves data that the start recovers.
      const stopped = this.world().brokers[index]!;
      await stopped.stop().catch(() => this.releaseFailed(stopped));
      await this.world().startNode(index, abandoned);
    };
    const done = start().finally(() => this.#starts.delete(nodeId));
    done.catch((error: Error) => {
      // Without a quorum, the caller does not wait for this start.
      if (!(error instanceof TestControlError))
        this.world().brokers[index]!.services.logger.error(`Node ${nodeId} did not start: ${error.message}`);
    });
    return { done, abandon };
  }

  async #abandon(nodeId: number): Promise<void> {
    const pending = this.#starts.get(nodeId);
    pending?.abandon(new TestControlError(`node ${nodeId} was stopped while it was starting`));
    await pending?.done.catch(() => {});
  }

  /** Nodes of other processes are assumed to be up. */
  #isUp(nodeId: number): boolean {
    const broker = this.world().brokers.find((one) => one.nodeId === nodeId);
    return broker === undefined || isRunning(broker) || this.#starts.has(nodeId);
  }

  get #hasQuorum(): boolean {
    const voters = this.world().brokers[0]!.services.config.cluster?.voters ?? [];
    return (
      voters.length === 0 || 2 * voters.filter(({ nodeId }) => this.#isUp(nodeId)).length > voters.length
    );
  }

  #indexOf(nodeId: number): number {
    const ids = this.world().brokers.map((broker) => broker.nodeId);
    if (ids.includes(nodeId)) return ids.indexOf(nodeId);
    throw new TestControlError(`there is no node ${nodeId} in this process, only ${ids.join(', ')}`);
  }
}
