/** A member of a consumer group on Pyralog's own client, which its commands and HTTP APIs use. */
import { Cluster } from '../../../src/client/cluster';
import { GroupMember } from '../../../src/client/consume/group-member';
import { BrokerConnectionError, ResponseError } from '../../../src/client/errors';
import { HostSocket } from '../../../src/migration/mirror/live/host-socket';
import type { Scene } from '../brokers/scene';
import { inTime } from '../brokers/within';
import { SimulatedMachine } from '../host';

const TIMEOUT_MS = 2_000;
const COMMIT_INTERVAL_MS = 1_500;
const RETRY_MS = 100;

export class GroupProbe {
  readonly #scene: Scene;
  readonly #name: string;
  readonly #topic: string;
  readonly #cluster: Cluster;
  readonly #member: GroupMember;
  #commitCount = 0;
  #isMember = false;
  #isStopped = false;
  #lastError = 'none';

  constructor(scene: Scene, name: string, groupId: string, topic: string) {
    const { plan, world } = scene;
    const { monotonic, network } = new SimulatedMachine(world, { address: '192.0.2.251' }).host;
    // A client that has run for long has seen brokers fail, and must still return to them.
    let refusalsLeft = world.random.below(plan.nodes.length);
    const addresses = plan.nodes.map(({ address, port }) => ({ host: address, port }));
    const first = world.random.below(addresses.length);
    this.#scene = scene;
    this.#name = name;
    this.#topic = topic;
    this.#cluster = new Cluster({
      bootstrap: [...addresses.slice(first), ...addresses.slice(0, first)],
      clientId: name,
      timeoutMs: TIMEOUT_MS,
      clock: monotonic,
      dial: (address, timeoutMs) =>
        refusalsLeft-- > 0
          ? Promise.reject(new BrokerConnectionError('UNREACHABLE', 'connection refused'))
          : HostSocket.open(network, address, null, timeoutMs),
    });
    this.#member = new GroupMember(this.#cluster, groupId, [topic]);
  }

  /** Joins the group if that is necessary, and commits an offset. */
  commit(): Promise<void> {
    const work = async (): Promise<void> => {
      while (!(await this.#maybeCommit())) await this.#scene.pause(RETRY_MS);
    };
    return inTime(this.#scene, work(), `${this.#name} cannot commit`, () => `last error: ${this.#lastError}`);
  }

  /** Commits regularly until `stop`, and then leaves the group. */
  async run(): Promise<void> {
    while (!this.#isStopped) {
      await this.commit();
      await this.#scene.pause(COMMIT_INTERVAL_MS);
    }
    await this.#member.leave().catch((error) => this.#note(error));
    this.#cluster.destroy();
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #maybeCommit(): Promise<boolean> {
    const member = this.#member;
    try {
      if (!this.#isMember || !(await member.heartbeat())) await member.join();
      this.#isMember = await member.commit([
        { topic: this.#topic, partition: 0, offset: ++this.#commitCount },
      ]);
      return this.#isMember;
    } catch (error) {
      this.#note(error);
      return false;
    }
  }

  #note(error: unknown): void {
    if (!(error instanceof BrokerConnectionError || (error instanceof ResponseError && error.isRetriable)))
      throw error;
    this.#lastError = `${error.message}, at ${Math.round(this.#scene.world.scheduler.nowMs)} ms`;
    this.#scene.note(() => `${this.#name}  ${error.message}`);
  }
}
