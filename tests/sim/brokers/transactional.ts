/**
 * Clients of transactional producers: they write to several partitions, commit or
 * abort, stop, and return as zombies.
 */
import type { TopicView } from './client';
import type { Feature } from './features';
import type { Membership } from './member';
import { committedPosition, type Share } from './positions';
import type { Scene } from './scene';
import { TransactionalProducer } from './transactional-producer';

/** Lets the coordinator abort an abandoned transaction during the storm. */
const SHORT_TIMEOUT_MS = 500;

export class TransactionalWriter extends TransactionalProducer {
  /** A group of its own, without members. */
  readonly #group: Membership = { groupId: `of-${this.transactionalId}`, generationId: -1, memberId: '' };
  readonly #share: Share = { topicName: this.scene.plan.topics[0]!.name, index: 0 };
  #position = 0;
  #written: ReadonlySet<string> = new Set();
  #isFenced = false;
  /**
   * Like real clients, it may look up leaders and coordinators only after an error or after a while. Otherwise look-ups would
   * slow one that never pauses, and each broker with old metadata would make it give up a new topic.
   */
  readonly #isCaching = this.scene.has('noPauses') || this.scene.has('laggingMetadata');
  readonly #views = new Map<string, TopicView>();
  readonly #coordinators = new Map<string, number>();

  /** @param waiting  The instances with this transactional id that wait for their turn. */
  constructor(
    scene: Scene,
    name: string,
    transactionalId: string,
    private readonly waiting: (() => void)[] = [],
  ) {
    super(scene, name, transactionalId);
  }

  async play(): Promise<void> {
    if (this.scene.has('abandonedTransactions')) this.timeoutMs = SHORT_TIMEOUT_MS;
    while (this.scene.phase === 'storm') {
      if (!(await this.attempt(() => this.#playTransaction()))) this.#forget();
      if (this.#isFenced) await this.#awaitTurn();
      else await this.scene.rest(this.scene.contenderRestMs);
    }
    await this.retire();
  }

  override async view(topicName: string, nodeId?: number): Promise<TopicView | null> {
    const view = this.#views.get(topicName) ?? (await super.view(topicName, nodeId));
    if (view !== null && this.#isCaching && this.random.chance(0.95)) this.#views.set(topicName, view);
    else this.#views.delete(topicName);
    return view;
  }

  override async coordinatorOf(key: string, keyType?: 0 | 1): Promise<number> {
    const nodeId = this.#coordinators.get(key) ?? (await super.coordinatorOf(key, keyType));
    if (this.#isCaching) this.#coordinators.set(key, nodeId);
    return nodeId;
  }

  protected override onRetry(): void {
    this.#forget();
  }

  #forget(): void {
    this.#views.clear();
    this.#coordinators.clear();
  }

  protected override onFenced(): void {
    if (!this.scene.has('rivalProducers')) return;
    this.#isFenced = true;
    for (const name of this.#written) this.scene.coverage.acted('rivalProducers', name);
  }

  /**
   * An instance that came back at once would never let its rival finish a transaction. Most takeovers begin while the rival
   * ends one, when the coordinator has the most steps under way.
   */
  async #awaitTurn(): Promise<void> {
    const { random, scene } = this;
    this.#isFenced = false;
    const ending = new Promise<void>((resolve) => this.waiting.push(resolve));
    await Promise.race([ending, scene.pause(random.pick([10, 300, 300, 300]))]);
    await scene.rest(random.pick([2, 6, 10]) * scene.world.network.faults.latencyMs);
  }

  async #playTransaction(): Promise<void> {
    const { random, scene } = this;
    const transaction = this.begin();
    const isHurried = scene.has('noPauses');
    const changeCount = scene.topics.changeCount;
    this.#written = transaction.partitions;
    // A preset has a little of everything.
    const draws = (feature: Feature, chance: number, presetChance: number): boolean =>
      random.chance(scene.has(feature) ? chance : scene.plan.features === undefined ? presetChance : 0);
    const acted = (feature: Feature): void => {
      for (const name of transaction.partitions) scene.coverage.acted(feature, name);
    };
    const maybeLinger = async (): Promise<void> => {
      if (!draws('longTransactions', isHurried ? 0.05 : 0.3, 0.02)) return;
      await scene.rest(scene.has('longTransactions') ? 120 : 1_000);
      acted('longTransactions');
    };
    for (let count = random.between(1, isHurried ? 2 : 3); count > 0; count--) {
      if (scene.has('parallelWrites') && random.chance(0.8)) {
        await this.writeInParallel(random.between(2, 4));
        acted('parallelWrites');
      } else await this.writeSomewhere();
      await maybeLinger();
    }
    if (draws('transactionalOffsets', isHurried ? 0.2 : 0.7, 0.3)) {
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
    if (draws('abandonedTransactions', isHurried ? 0.03 : 0.1, 0)) {
      this.abandon();
      acted('abandonedTransactions');
      return scene.pause(random.pick([0, 100, 1.5 * SHORT_TIMEOUT_MS]));
    }
    const isAborted = draws('abortedTransactions', 0.4, 0.25);
    for (const wake of this.waiting.splice(0)) wake();
    await this.end(!isAborted);
    if (isAborted) acted('abortedTransactions');
    for (const feature of ['crowdedCoordinator', 'noPauses'] as const) if (scene.has(feature)) acted(feature);
    const isInChanging = [...transaction.partitions].some((name) => !name.startsWith('steady-'));
    if (!isAborted && isInChanging && scene.topics.changeCount > changeCount)
      scene.coverage.occurred('a transaction commits while its topics change');
  }
}
