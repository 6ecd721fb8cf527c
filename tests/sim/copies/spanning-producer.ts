/** A producer whose transaction is open while the cluster or a disk is copied or changed. */
import type { Scene } from '../brokers/scene';
import { TransactionalProducer } from '../brokers/transactional-producer';
import { check } from '../violation';

export class SpanningProducer extends TransactionalProducer {
  #isOpen = false;

  constructor(scene: Scene, name = 'spanning') {
    super(scene, name, name);
  }

  async open(): Promise<void> {
    const group = { groupId: `of-${this.transactionalId}`, generationId: -1, memberId: '' };
    const share = { topicName: this.scene.plan.topics[0]!.name, index: 0 };
    this.#isOpen = await this.attempt(async () => {
      await this.introduce();
      this.begin();
      for (let count = 0; count < 3; count++) await this.writeSomewhere();
      await this.commitPosition(group, share, 0);
    });
  }

  async finish(commitChance = 0.7): Promise<void> {
    await this.#maybeEnd(this.random.chance(commitChance));
  }

  /** After a restore, a part of its transaction may be lost. */
  async checkFenced(): Promise<void> {
    check(
      !(await this.#maybeEnd(true)),
      () => 'atomic: a transaction from before the restore is committed after it',
    );
  }

  async #maybeEnd(isCommit: boolean): Promise<boolean> {
    if (!this.#isOpen) return false;
    this.#isOpen = false;
    return this.attempt(() => this.end(isCommit));
  }
}
