/** Runs in which some brokers are always short of memory, so that idle state expires as early as it may. */
import { ErrorCode, InitProducerIdRequest, InitProducerIdResponse } from '../../../protocol';
import { SeededRandom } from '../random';
import { check } from '../violation';
import { accept } from './client';
import { drawPlan, FAULTS, type Plan } from './plan';
import { Producer } from './producer';

/** Longer than any outage, because the other clients retry without a time limit. */
const IDLE_MS_MIN = 6_000;
const STORM_MS = 3.5 * IDLE_MS_MIN;

export function drawPressurePlan(seed: number): Plan {
  const random = new SeededRandom(seed);
  const plan = drawPlan(seed, random);
  const faultEveryMs = { ...plan.faultEveryMs };
  for (const kind of FAULTS) faultEveryMs[kind] *= STORM_MS / plan.stormMs;
  // The age of a transactional id is measured on the wall clock.
  faultEveryMs.clockJump = 0;
  return {
    ...plan,
    stormMs: STORM_MS,
    restMs: 500,
    answerMs: 300,
    faultEveryMs,
    fleetingNames: [],
    hastyNames: [],
    groups: [],
    consumerGroups: [],
    applications: [],
    copiers: [],
    plainProducers: 0,
    fullNodeIds: plan.nodes
      .map(({ nodeId }) => nodeId)
      .filter((nodeId) => nodeId === 1 || random.chance(0.3)),
    brokerSettings: {
      ...plan.brokerSettings,
      'producer.id.expiration.min.ms': `${IDLE_MS_MIN}`,
      'transactional.id.expiration.min.ms': `${IDLE_MS_MIN}`,
    },
  };
}

/** Uses each producer id and transactional id once, and repeats the request a little later as if it had been lost. */
export class ShortLivedProducer extends Producer {
  async play(): Promise<void> {
    for (let count = 0; this.scene.phase === 'storm'; count++) {
      if (this.random.chance(0.6)) await this.#writeTwice();
      else await this.#initTwice(`${this.name}-${count}`);
    }
  }

  get #nowMs(): number {
    return this.scene.world.scheduler.nowMs;
  }

  #init(transactionalId: string | null): Promise<number | null> {
    return this.insist(async () => {
      const nodeId = transactionalId === null ? this.anyNode() : await this.coordinatorOf(transactionalId, 1);
      const exchange = { request: InitProducerIdRequest, response: InitProducerIdResponse };
      const response = await this.request(nodeId, exchange, {
        transactionalId,
        transactionTimeoutMs: 60_000,
      });
      accept(response.errorCode, 'InitProducerId');
      return response.producerId;
    });
  }

  async #initTwice(transactionalId: string): Promise<void> {
    const startMs = this.#nowMs;
    const first = await this.#init(transactionalId);
    await this.scene.pause(this.random.below(IDLE_MS_MIN / 2));
    const second = await this.#init(transactionalId);
    check(
      second === first || this.#nowMs - startMs >= IDLE_MS_MIN,
      () => `once: ${transactionalId} expired within ${this.#nowMs - startMs} ms`,
    );
  }

  /** The ledger fails the run if the records are stored twice. */
  async #writeTwice(): Promise<void> {
    const [id, target] = [await this.#init(null), await this.target(true)];
    if (id === null || target === null) return;
    const ageMs = this.random.chance(0.05) ? 3_600_000 : 0;
    const batch = this.batch(target, { id, epoch: 0, sequence: 0 }, ageMs);
    const deadlineMs = this.#nowMs + 0.6 * IDLE_MS_MIN;
    for (const pauseMs of [0, this.random.below(IDLE_MS_MIN / 2)]) {
      await this.scene.pause(pauseMs);
      const leader = await this.insist(() => this.leaderOf(target));
      if (leader === null || this.#nowMs > deadlineMs) return;
      const outcome = await this.send(leader, target, batch.bytes, -1);
      if (outcome.errorCode === ErrorCode.NONE) this.told(target, batch, outcome);
    }
  }
}
