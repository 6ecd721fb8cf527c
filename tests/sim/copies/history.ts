/** Takes copies of the cluster together with the ledgers, and brings both back. */
import { BrokerConnectionError, ResponseError } from '../../../src/client/errors';
import { RescueError } from '../../../src/data-dir/errors';
import type { PartitionLedger, StoredBatch } from '../brokers/ledger';
import type { SimulatedNode } from '../brokers/node';
import type { Episode } from '../brokers/plan';
import type { Scene } from '../brokers/scene';
import { within } from '../brokers/within';
import type { Workload } from '../brokers/workload';
import { checkpoint } from './checkpoint';
import { type Copy, clusterBackup, IncompleteBackupError } from './copies';
import { beginCut } from './cut';
import { Operator } from './operator';
import { SpanningProducer } from './spanning-producer';

export interface SavedState {
  readonly copy: Copy;
  rewindLedgers(): void;
}

/** With these, a backup may fail while there are faults. */
const BACKUP_ERRORS = [BrokerConnectionError, IncompleteBackupError, RescueError, ResponseError];

export class History {
  readonly #producer: SpanningProducer;

  constructor(
    readonly scene: Scene,
    readonly nodes: readonly SimulatedNode[],
    readonly workload: Workload,
    readonly operator = new Operator(scene),
  ) {
    this.#producer = new SpanningProducer(scene);
  }

  shortStorm(): Promise<void> {
    return this.workload.run(this.scene.world.random.between(100, 500));
  }

  /** Copies a cluster whose clients are idle, in the middle of a transaction that may end afterwards. */
  async save(
    makeCopy: (operator: Operator, nodes: readonly SimulatedNode[]) => Promise<Copy>,
  ): Promise<SavedState> {
    const { nodes, operator, scene } = this;
    await operator.start(nodes);
    await within(scene, this.#producer.open(), () => 'a transaction begins');
    const copy = (retriesLeft: number): Promise<Copy> =>
      makeCopy(operator, nodes).catch((error: Error) => {
        // Retention does not wait for a backup. With idle clients, it soon has nothing left to delete.
        if (retriesLeft === 0 || !error.message.endsWith('they were deleted during the backup')) throw error;
        operator.note(`the backup fails: ${error.message}`);
        return copy(retriesLeft - 1);
      });
    const saved = { rewindLedgers: this.#checkpoint(), copy: await copy(2) };
    if (scene.world.random.chance(0.5))
      await within(scene, this.#producer.finish(), () => 'a transaction ends');
    return saved;
  }

  /** Backs the cluster up during a storm, or after it if the backup fails. */
  async saveInStorm(): Promise<SavedState> {
    const { nodes, operator, scene, workload } = this;
    const delayMs = scene.world.random.between(50, 400);
    const storm = workload.run(delayMs + scene.world.random.between(50, 300));
    await scene.pause(delayMs);
    // On a slow network, transactions have time to commit between the requests that choose the cut.
    scene.world.network.faults.latencyMs = scene.world.random.pick([0.1, 2, 5]);
    const cutLedgers = beginCut(scene, workload.shareGroups);
    const copy = await clusterBackup(operator, nodes).catch((error: Error) => {
      if (!BACKUP_ERRORS.some((kind) => error instanceof kind)) throw error;
      operator.note(`the backup fails: ${error.message}`);
      return null;
    });
    await storm;
    scene.count(copy === null ? 'failedBackups' : 'backupsInStorm');
    if (copy === null) return this.save(clusterBackup);
    const undoCut = this.#checkpoint();
    cutLedgers(copy.partitions);
    const rewindLedgers = this.#checkpoint();
    undoCut();
    return { copy, rewindLedgers };
  }

  /** The nodes must be stopped. */
  async restore({ copy, rewindLedgers }: SavedState): Promise<void> {
    const { scene } = this;
    rewindLedgers();
    scene.rewinds++;
    scene.topics = scene.topics.afterRestore();
    scene.coverage.rebuilt.clear();
    for (const partition of scene.ledger.partitions()) {
      // A restored cluster remembers no producer.
      if (copy.kind === 'cluster') partition.lastBatches.clear();
      if (copy.kind === 'export') forgetUnexported(partition);
    }
    await copy.restore(this.nodes);
    await within(scene, this.#producer.checkFenced(), () => 'a producer learns of the restore');
    scene.count(`${copy.kind}Restores`);
  }

  #checkpoint(): () => void {
    const { commits, ledger, transactions } = this.scene;
    const shares = this.workload.shareGroups.flatMap(({ deadLetters, deliveries }) => [
      deadLetters,
      deliveries,
    ]);
    return checkpoint([commits, ledger, transactions, shares]);
  }
}

/** An export rewrites the batch in which the log starts, and knows producers only from the batches that are left. */
function forgetUnexported(partition: PartitionLedger): void {
  const { batches, hasRetention, lastBatches, startOffsetRequested } = partition;
  for (const offset of batches.keys()) if (offset < startOffsetRequested) batches.delete(offset);
  // No reader may have seen how far retention has come.
  const mayBeGone = ({ baseOffset }: StoredBatch): boolean =>
    baseOffset < startOffsetRequested || hasRetention || partition.mayBeCompacted(baseOffset);
  for (const [producerId, stored] of lastBatches) if (stored.some(mayBeGone)) lastBatches.delete(producerId);
}

/** The cluster is backed up, lost, and restored onto the same nodes. Its clients stay up. */
export const backUpAndRestore: Episode = async (scene, nodes, workload) => {
  const history = new History(scene, nodes, workload);
  const saved = await (scene.world.random.chance(0.7) ? history.saveInStorm() : history.save(clusterBackup));
  await history.operator.stop(nodes);
  await history.restore(saved);
  await history.shortStorm();
};
