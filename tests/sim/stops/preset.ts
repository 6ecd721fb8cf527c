/** Faults and routine work in any order. In between, the operator stops any node that the check allows. */
import { ErrorCode, errorName } from '../../../protocol';
import { alterConfigs, ResourceType } from '../../../src/client/admin/configs';
import { electPreferredLeaders, reassign } from '../../../src/client/admin/membership';
import { requestStopCheck } from '../../../src/client/admin/stop-check';
import type { Cluster } from '../../../src/client/cluster';
import { runCommand } from '../brokers/command';
import { DirectWriter, LARGE_SIZE_BYTES } from '../brokers/direct-writer';
import { ailmentOf } from '../brokers/health';
import { LastingFaults } from '../brokers/lasting-faults';
import type { SimulatedNode } from '../brokers/node';
import { brokerIdsOf, drawCalmPlan, type Plan, type Roles } from '../brokers/plan';
import type { Scene } from '../brokers/scene';
import { PROGRESS_MS_MAX } from '../brokers/within';
import { SeededRandom } from '../random';
import { check } from '../violation';
import { InSyncCheck } from './in-sync';

const STEPS = 8;
const PARTITIONS = 3;
const THROTTLE = 'follower.replication.throttled.rate';
const WRITE_TIMEOUT_MS = 300;
const RETRY_MS = 200;
const LOOK_EVERY_MS = 20;
const RECOVERY_MS_MAX = 60_000;
const DISK_FAULTS = ['fullDisk', 'failedDisk', 'stalledDisk'] as const;

/** It has no internal topics, whose obstacles would hide a wrong result for the others. */
export function drawStopsPlan(seed: number): Plan {
  const random = new SeededRandom(seed);
  // Only four of five in-sync replicas are more than a majority, and chance alone would rarely draw that.
  const isStrict = seed % 5 === 0;
  const roles = new Array<Roles | undefined>(isStrict ? 5 : random.between(3, 5)).fill(undefined);
  if (!isStrict && roles.length > 3 && random.chance(0.3)) roles[0] = 'controller';
  const plan = drawCalmPlan(seed, random, roles);
  const topics = ['a', 'b'].map((name) => {
    const replicas = isStrict ? 5 : random.between(2, brokerIdsOf(plan).length);
    const configs = {
      'min.insync.replicas': `${isStrict ? 4 : random.between(1, replicas - 1)}`,
      'follower.replication.throttled.replicas': '*',
    };
    return { name, replicas, partitions: PARTITIONS, configs };
  });
  return {
    ...plan,
    topics,
    idempotentProducers: 1,
    episodes: [(scene, nodes) => new Stops(scene, nodes).run()],
    brokerSettings: { ...plan.brokerSettings, 'replica.lag.time.max.ms': random.pick(['1000', '30000']) },
  };
}

class Stops {
  readonly #faults: LastingFaults;
  #hasFaults = false;

  constructor(
    private readonly scene: Scene,
    private readonly nodes: readonly SimulatedNode[],
  ) {
    this.#faults = new LastingFaults(scene, nodes);
  }

  get #serving(): SimulatedNode[] {
    return this.nodes.filter(({ broker }) => broker !== null);
  }

  async run(): Promise<void> {
    const { nodes, scene } = this;
    const { random } = scene.world;
    void this.#watchInSync();
    await this.#checkWritable('the start');
    for (let step = 0; step < STEPS; step++) {
      await this.#disturb();
      await scene.pause(random.pick([0, 100, 1_500]));
      if (random.chance(0.5)) await this.#command(electPreferredLeaders);
      await this.#stopIfAllowed();
      if (random.chance(0.4)) await this.#repair();
      else if (random.chance(0.7)) for (const node of nodes) node.start('once');
    }
    await this.#repair();
    await scene.demand('progress: after the last repair,', () => ailmentOf(nodes), RECOVERY_MS_MAX);
  }

  async #watchInSync(): Promise<void> {
    const inSync = new InSyncCheck();
    for (;;) {
      await this.scene.pause(LOOK_EVERY_MS);
      inSync.look(this.nodes, this.scene.nowMs);
    }
  }

  async #disturb(): Promise<void> {
    const { nodes, scene } = this;
    const { network, random } = scene.world;
    const kind = random.pick([
      'none',
      'move',
      'crash',
      'backlog',
      'backlog',
      'link',
      ...DISK_FAULTS,
    ] as const);
    if (kind === 'none' || this.#serving.length === 0) return;
    if (kind === 'move') return this.#move();
    const node = random.pick(this.#serving);
    this.#hasFaults = true;
    if (kind === 'link') {
      const other = random.pick(nodes.filter((one) => one !== node));
      scene.begin(kind, `from node ${node.nodeId} to ${other.nodeId}`);
      network.cut(node.address, other.address);
    } else if (kind === 'crash' || kind === 'backlog') {
      scene.begin(kind, `of node ${node.nodeId}`);
      if (kind === 'backlog') await this.#configure(THROTTLE, 1);
      node.kill();
    } else this.#faults.inject(kind, node);
    // No check can know of a fault that no write and no heartbeat has met yet.
    await this.#write(kind === 'fullDisk' ? LARGE_SIZE_BYTES : 1);
    await this.#changeMetadata();
    await scene.pause(500);
    await this.#write();
    if (kind === 'backlog') node.start('once');
  }

  async #move(): Promise<void> {
    const { scene } = this;
    const { name, replicas } = scene.world.random.pick(scene.plan.topics);
    const index = scene.world.random.below(PARTITIONS);
    const nodeIds = scene.world.random.sample(brokerIdsOf(scene.plan), replicas);
    scene.begin('move', `of ${name}-${index} to [${nodeIds}]`);
    await this.#command((client) => reassign(client, name, index, nodeIds));
  }

  async #stopIfAllowed(): Promise<void> {
    const { nodes, scene } = this;
    for (const node of scene.world.random.sample(this.#serving)) {
      const obstacles = await this.#obstacles(node);
      if (obstacles !== null) {
        scene.count('stops refused');
        node.note(() => `may not stop: ${obstacles}`);
        continue;
      }
      this.#endRecoveredDisks();
      const isImpaired = this.#hasFaults || nodes.some(({ isRunning }) => !isRunning);
      scene.count(isImpaired ? 'stops beside faults' : 'stops without faults');
      await node.stop(!node.machine.disk.faults.isStalled && scene.world.random.chance(0.5));
      return this.#checkWritable(`the stop of node ${node.nodeId}`);
    }
  }

  /** A broker may free a little space and accept appends again. If its disk then fills, that is a fault after the check. */
  #endRecoveredDisks(): void {
    for (const { machine, nodeId } of this.#serving) {
      const last = this.scene.logged.findLast(
        (line) => line.startsWith(`node ${nodeId} `) && /appends are (?:accepted|refused)/.test(line),
      );
      if (last?.includes('appends are accepted'))
        machine.disk.faults.spaceSizeBytes = Number.POSITIVE_INFINITY;
    }
  }

  /** null if the check passes. */
  async #obstacles({ nodeId }: SimulatedNode): Promise<string | null> {
    const report = await this.#command((client) => requestStopCheck(client, nodeId));
    if (report == null) return 'no response';
    return report.obstacles.map((one) => `${one.topic}-${one.partition}: ${one.message}`).join(' | ') || null;
  }

  /** A check that never passed would be safe too, so it must pass for every node once the faults have ended. */
  async #repair(): Promise<void> {
    const { nodes, scene } = this;
    scene.begin('repair');
    this.#faults.end();
    const deadlineMs = scene.nowMs + RECOVERY_MS_MAX;
    const demand = (obstacle: () => Promise<string | null>): Promise<void> =>
      scene.demand('progress: after the repair,', obstacle, deadlineMs - scene.nowMs, RETRY_MS);
    await demand(async () => {
      for (const node of nodes) node.start();
      const serves = this.#serving.length === nodes.length && (await this.#configure(THROTTLE, 1e9));
      return serves ? null : 'the cluster does not serve';
    });
    for (const node of nodes) await demand(() => this.#obstacles(node));
    this.#hasFaults = false;
    if (scene.world.random.chance(0.7)) return;
    scene.begin('emptyDisk');
    scene.world.random.pick(nodes).wipe();
  }

  /** Sends one record to every leader. Returns the error codes by partition. */
  async #write(sizeBytes = 1): Promise<ReadonlyMap<string, number>> {
    const results = new Map<string, number>();
    for (const node of this.nodes) {
      const led = node.userReplicas().filter(({ isLeader }) => isLeader);
      const writes = led.map(async (replica) => {
        const writer = new DirectWriter(this.scene, WRITE_TIMEOUT_MS);
        const { errorCode } = await writer.write(node, replica, { sizeBytes });
        if (results.get(replica.name) !== ErrorCode.NONE) results.set(replica.name, errorCode);
      });
      await Promise.all(writes);
    }
    return results;
  }

  /** All partitions must take a record in the same round, and the metadata log a change. */
  async #checkWritable(cause: string): Promise<void> {
    const obstacle = async (): Promise<string | null> => {
      const results = [...(await this.#write())];
      const written = results.filter(([, code]) => code === ErrorCode.NONE);
      if (written.length === this.scene.plan.topics.length * PARTITIONS) return null;
      return `writes get only ${results.map(([name, code]) => `${name} ${errorName(code)}`).join(', ')}`;
    };
    await this.scene.demand(`writable: after ${cause},`, obstacle, PROGRESS_MS_MAX, RETRY_MS);
    // The command may have chosen a broker that has a fault.
    for (let attempt = 1; !(await this.#changeMetadata()); attempt++)
      check(attempt < 20, () => `writable: after ${cause}, the metadata cannot be changed`);
  }

  #changeMetadata(): Promise<boolean> {
    return this.#configure('log.retention.ms', 1e9 + this.scene.world.random.below(1e6));
  }

  /** Returns whether the controller has confirmed the change. */
  async #configure(key: string, value: number): Promise<boolean> {
    const change = { operation: 'set', key, value: `${value}` } as const;
    const all = { type: ResourceType.broker, name: '' };
    return (await this.#command((client) => alterConfigs(client, all, [change]).then(() => true))) === true;
  }

  #command<T>(command: (client: Cluster) => Promise<T>): Promise<T | undefined> {
    return runCommand(this.scene, this.nodes, command);
  }
}
