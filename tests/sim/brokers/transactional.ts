/**
 * Clients of transactional producers: they write to several partitions, commit or
 * abort, stop, and return as zombies.
 */
import type { Feature } from './features';
import type { Membership } from './member';
import { committedPosition, type Share } from './positions';
import { TransactionalProducer } from './transactional-producer';

/** Lets the coordinator abort an abandoned transaction during the storm. */
const SHORT_TIMEOUT_MS = 500;

export class TransactionalWriter extends TransactionalProducer {
  /** A group of its own, without members. */
  readonly #group: Membership = { groupId: `of-${this.transactionalId}`, generationId: -1, memberId: '' };
  readonly #share: Share = { topicName: this.scene.plan.topics[0]!.name, index: 0 };
  #position = 0;

  async play(): Promise<void> {
    if (this.scene.has('abandonedTransactions')) this.timeoutMs = SHORT_TIMEOUT_MS;
    while (this.scene.phase === 'storm') {
      await this.attempt(() => this.#playTransaction());
      await this.scene.rest(this.scene.plan.restMs);
    }
    await this.retire();
  }

  async #playTransaction(): Promise<void> {
    const { random, scene } = this;
    const transaction = this.begin();
    // A preset has a little of everything.
    const draws = (feature: Feature, chance: number, presetChance: number): boolean =>
      random.chance(scene.has(feature) ? chance : scene.plan.features === undefined ? presetChance : 0);
    const acted = (feature: Feature): void => {
      for (const name of transaction.partitions) scene.coverage.acted(feature, name);
    };
    const maybeLinger = async (): Promise<void> => {
      if (!draws('longTransactions', 0.3, 0.02)) return;
      await scene.rest(scene.has('longTransactions') ? 120 : 1_000);
      acted('longTransactions');
    };
    for (let count = random.between(1, 3); count > 0; count--) {
      await this.writeSomewhere();
      await maybeLinger();
    }
    if (draws('transactionalOffsets', 0.7, 0.3)) {
      await this.insist(() => committedPosition(this, this.#group.groupId, this.#share, true));
      // A copy of the cluster would lower an offset beyond the end of its log.
      const read = [...scene.ledger.partitions()].find(({ name }) => name === `${this.#share.topicName}-0`);
      await this.commitPosition(
        this.#group,
        this.#share,
        Math.min(++this.#position, read?.knownEndOffset ?? 0),
      );
      acted('transactionalOffsets');
      await maybeLinger();
    }
    if (draws('abandonedTransactions', 0.1, 0)) {
      this.abandon();
      acted('abandonedTransactions');
      return scene.pause(random.pick([0, 100, 1.5 * SHORT_TIMEOUT_MS]));
    }
    const isAborted = draws('abortedTransactions', 0.4, 0.25);
    await this.end(!isAborted);
    if (isAborted) acted('abortedTransactions');
  }
}
