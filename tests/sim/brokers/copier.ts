/**
 * Members of a group that read, write and commit their positions in one transaction: each record is processed
 * once, also when the group rebalances during a transaction (KIP-447).
 */
import { type Assignments, Member } from './member';
import { committedPosition, registerOf, type Share } from './positions';
import type { Scene } from './scene';
import { TransactionalProducer } from './transactional-producer';

const EARLIEST = -2;
const READ_WAIT_MS = 20;

export class Copier extends Member {
  readonly #producer: TransactionalProducer;

  constructor(scene: Scene, name: string, groupId: string, assignments: Assignments) {
    super(scene, name, groupId, assignments);
    this.#producer = new TransactionalProducer(scene, `${name}.out`, `of-${name}`);
  }

  override async play(): Promise<void> {
    await super.play();
    await this.#producer.retire();
  }

  protected override async work(shares: readonly Share[]): Promise<void> {
    const positions = new Map<Share, number>();
    for (const share of shares) {
      positions.set(share, Math.max(0, await committedPosition(this, this.groupId, share, true)));
    }
    for (let count = this.random.between(2, 20); count > 0 && this.scene.phase === 'storm'; count--) {
      if (shares.length > 0) {
        const share = this.random.pick(shares);
        const nextOffset = await this.#copy(share, positions.get(share)!);
        // The partition's next owner reads everything since the last commit again.
        if (nextOffset === null) return;
        positions.set(share, nextOffset);
      }
      if (!(await this.isMember())) return;
      await this.scene.rest(this.scene.plan.restMs);
    }
  }

  /**
   * Returns the offset to continue from; null when the transaction failed. @throws LostError, ResponseError
   */
  async #copy(share: Share, offset: number): Promise<number | null> {
    const at = this.positionIn(share.topicName, await this.steadyView(share.topicName), share.index);
    const fetched = await this.fetch(at, offset, READ_WAIT_MS, true);
    if (fetched === null) return this.listOffset(at, EARLIEST);
    const { nextOffset } = fetched;
    if (nextOffset === offset) return offset;
    const producer = this.#producer;
    const isCopied = await producer.attempt(async () => {
      const transaction = producer.begin();
      const register = registerOf(this.groupId, share);
      transaction.consumed.push({ register, fromOffset: offset, toOffset: nextOffset });
      await producer.writeSomewhere();
      await producer.commitPosition(this.membership, share, nextOffset);
      await producer.end(true);
    });
    return isCopied ? nextOffset : null;
  }
}
