/** A transactional producer that needs its coordinator to reach every leader, and every leader to reach it. */
import type { Target } from '../brokers/producer';
import type { Scene } from '../brokers/scene';
import { TransactionalProducer } from '../brokers/transactional-producer';
import { inTime } from '../brokers/within';

export class TransactionProbe extends TransactionalProducer {
  readonly #readyIds: () => readonly number[];
  #position = 0;

  constructor(scene: Scene, transactionalId: string, readyIds: () => readonly number[]) {
    super(scene, transactionalId, transactionalId);
    this.#readyIds = readyIds;
  }

  override anyNode(): number {
    return this.random.pick(this.#readyIds()) ?? super.anyNode();
  }

  /** Commits records in all targets and a position of the group, and waits until the markers are written. */
  commit(targets: readonly Target[], groupId: string): Promise<void> {
    const member = { groupId, generationId: -1, memberId: '' };
    let step = 'InitProducerId';
    const transact = async (): Promise<void> => {
      this.begin();
      for (const target of targets) {
        step = `a write to ${target.ledger.name}`;
        await this.writeTo(target);
      }
      step = `a position of ${groupId}`;
      await this.commitPosition(member, targets[0]!, ++this.#position);
      step = 'EndTxn';
      await this.end(true);
    };
    const work = async (): Promise<void> => {
      while (!this.isOver && !(await this.attempt(transact)));
      step = 'the markers';
      await this.introduce();
    };
    return inTime(this.scene, work(), `${this.name} cannot commit a transaction`, () => `waits for ${step}`);
  }
}
