/** What happens to a cluster whose disks have room for one copy of their compacted topics. */

import { ErrorCode } from '../../../protocol';
import { reassign } from '../../../src/client/admin/membership';
import { runCommand } from '../brokers/command';
import { DirectWriter } from '../brokers/direct-writer';
import { ailmentOf } from '../brokers/health';
import { LastingFaults } from '../brokers/lasting-faults';
import type { SimulatedNode } from '../brokers/node';
import { brokerIdsOf, drawCalmPlan, type Plan, type TopicPlan } from '../brokers/plan';
import type { Scene } from '../brokers/scene';
import { SeededRandom } from '../random';
import { check } from '../violation';

const EPISODES = ['restart', 'restart', 'absence', 'badDisk', 'badDisk', 'move', 'wipe', 'damage'] as const;
const CLEANER_BACKOFF_MS = 100;

const MIB = 1 << 20;
const LIVE_SIZE_BYTES = 12 * MIB;
/** The journal and the reserve take up to 6 MiB more. */
const DISK_SIZE_BYTES = 2 * LIVE_SIZE_BYTES + 4 * MIB;
const DIRTY_RATIO = 0.1;
const SETTLE_MS_MAX = 40_000;
/** Time for a leader and then its followers to compact. */
const CLEANING_MS = 5 * CLEANER_BACKOFF_MS;
const WRITE_MS_MAX = 20_000;
/** About 6 MiB a second, so that a round of the cleaner sees a small part of a disk. */
const BYTES_PER_MS = 6_000;

type Step = (typeof EPISODES)[number];

export function drawSpacePlan(seed: number): Plan {
  const random = new SeededRandom(seed);
  // Runs are expensive, so any 24 consecutive seeds have each first step with both numbers of replicas.
  const steps = [EPISODES[seed % EPISODES.length]!, ...random.sample(EPISODES, random.below(2))];
  const replicas = seed % 3 === 1 ? 2 : 3;
  const both = 'broker,controller';
  const plan = drawCalmPlan(seed, random, [both, both, both, 'broker']);
  const hostIds = random.sample(brokerIdsOf(plan), replicas);
  const configs = {
    'cleanup.policy': 'compact',
    'segment.bytes': `${MIB}`,
    'min.cleanable.dirty.ratio': `${DIRTY_RATIO}`,
    'min.insync.replicas': '1',
    'delete.retention.ms': '0',
  };
  // The copy of one of two tables fits beside it.
  const names = seed % 5 === 4 ? ['t1', 't2'] : ['t1'];
  return {
    ...plan,
    topics: names.map((name) => ({
      name,
      partitions: 1,
      replicas,
      nodeIds: random.sample(hostIds),
      configs,
    })),
    founding: async (scene, nodes) => {
      nodes.forEach(startOnSmallDisk);
      // An assignment may name only brokers that have registered.
      await scene.demand('progress: at the start,', () => ailmentOf(nodes), SETTLE_MS_MAX);
    },
    episodes: [(scene, nodes) => new SmallDisks(scene, nodes).run(steps)],
    brokerSettings: {
      ...plan.brokerSettings,
      'log.cleaner.backoff.ms': `${CLEANER_BACKOFF_MS}`,
      'auto.leader.rebalance.enable': 'false',
    },
  };
}

function startOnSmallDisk(node: SimulatedNode): void {
  node.machine.disk.faults.spaceSizeBytes = DISK_SIZE_BYTES;
  node.start();
}

const replicaOn = (node: SimulatedNode, { name }: TopicPlan) =>
  node.userReplicas().find(({ topicName }) => topicName === name);

class SmallDisks implements Record<Step, () => Promise<void>> {
  readonly #random: SeededRandom;
  readonly #tables: readonly TopicPlan[];
  readonly #rowSizeBytes: number;
  readonly #rowCount: number;
  /** The brokers that have the tables. */
  #hosts: readonly SimulatedNode[];
  /** The broker whose disk has a fault in this episode, and the first line of the episode. */
  #faulty: SimulatedNode | null = null;
  #firstLine = 0;

  constructor(
    private readonly scene: Scene,
    private readonly nodes: readonly SimulatedNode[],
  ) {
    this.#random = scene.world.random;
    this.#tables = scene.plan.topics;
    this.#hosts = nodes.filter(({ nodeId }) => this.#tables[0]!.nodeIds!.includes(nodeId));
    // The larger rows bypass the journal, which then leaves just enough room for a second copy.
    this.#rowSizeBytes = scene.plan.seed % 7 < 3 ? 90_000 : 200_000;
    this.#rowCount = Math.ceil(LIVE_SIZE_BYTES / this.#tables.length / this.#rowSizeBytes);
  }

  get #lines(): readonly string[] {
    return this.scene.logged.slice(this.#firstLine);
  }

  async run(steps: readonly Step[]): Promise<void> {
    const { nodes, scene } = this;
    // The end of the storm has lifted the limits.
    nodes.forEach(startOnSmallDisk);
    await this.#heal();
    for (const table of this.#tables)
      for (let row = 0; row < this.#rowCount; row++) await this.#write(table, row, false);
    await this.#settle();
    for (const step of steps) {
      scene.begin(step);
      await this[step]();
      await this.#settle();
    }
    for (const line of scene.logged) {
      if (line.includes('is rebuilt')) scene.count('copies');
      if (line.includes('has dropped')) scene.count('dropped logs');
    }
  }

  #leaderOf(table: TopicPlan): SimulatedNode | undefined {
    return this.#random.pick(this.nodes.filter((node) => replicaOn(node, table)?.isReady));
  }

  async #update(sizeBytes: number, tables = this.#tables): Promise<void> {
    const random = this.#random;
    for (let leftBytes = sizeBytes; leftBytes > 0; leftBytes -= this.#rowSizeBytes) {
      await this.#write(random.pick(tables), random.below(this.#rowCount), random.chance(0.04));
      await this.scene.pause(this.#rowSizeBytes / BYTES_PER_MS);
    }
  }

  async #write(table: TopicPlan, key: number, isTombstone: boolean): Promise<void> {
    const row = { key: `${key}`, sizeBytes: this.#rowSizeBytes, isTombstone };
    const isWritten = await this.scene.until(async () => {
      const leader = this.#leaderOf(table);
      const result =
        leader && (await new DirectWriter(this.scene).write(leader, replicaOn(leader, table)!, row));
      return result?.errorCode === ErrorCode.NONE;
    }, WRITE_MS_MAX);
    check(isWritten, () => `progress: ${table.name} takes no write`);
  }

  #heal(): Promise<void> {
    // The leader of an idle partition learns of a dropped log a moment later.
    const hasDropped = (node: SimulatedNode): boolean => node.userReplicas().some(({ log }) => log.isDropped);
    const ailment = (): string | null =>
      ailmentOf(this.nodes) ?? (this.#hosts.some(hasDropped) ? 'a replica has dropped its log' : null);
    return this.scene.demand('in-sync:', ailment, SETTLE_MS_MAX);
  }

  /** Ends an episode: every replica is in sync, and no healthy disk has been full. */
  async #settle(): Promise<void> {
    await this.#heal();
    await this.#checkCompacted(this.#hosts);
    await this.#heal();
    const trouble = this.#lines.find(
      (line) => /error: |ENOSPC/.test(line) && !line.startsWith(`node ${this.#faulty?.nodeId} `),
    );
    check(trouble === undefined, () => `healthy-disks: ${trouble}`);
    this.#faulty?.diskRepaired();
    this.#faulty = null;
    this.#firstLine = this.scene.logged.length;
  }

  async #checkCompacted(nodes: readonly SimulatedNode[]): Promise<void> {
    const isDirty = (node: SimulatedNode): boolean =>
      this.#tables.some((table) => {
        const { cleanedOffset, segments, sizeBytes } = replicaOn(node, table)!.log;
        const dirty = segments.slice(0, -1).filter(({ nextOffset }) => nextOffset > cleanedOffset);
        return dirty.reduce((sum, segment) => sum + segment.sizeBytes, 0) > DIRTY_RATIO * sizeBytes;
      });
    const isClean = await this.scene.until(() => !nodes.some(isDirty), SETTLE_MS_MAX);
    check(isClean, () => `compacted: node ${nodes.find(isDirty)?.nodeId} does not compact`);
  }

  #others(node: SimulatedNode): readonly SimulatedNode[] {
    return this.#hosts.filter((other) => other !== node);
  }

  /** Moves the leaderships to one of `nodes`, or restarts it, so that it forgets all about other replicas. */
  async #changeLeaders(nodes: readonly SimulatedNode[]): Promise<void> {
    const node = this.#random.pick(nodes);
    if (this.#random.chance(0.3)) {
      await node.stop(false);
      startOnSmallDisk(node);
    }
    for (const table of this.#tables) {
      const leader = this.#leaderOf(table);
      const next = nodes.find((one) => one !== leader);
      if (leader && next) replicaOn(leader, table)!.transferLeadership(next.nodeId);
    }
    await this.scene.pause(CLEANING_MS);
  }

  /** A broker that has missed little gets only that, whichever replica leads meanwhile. */
  async restart(): Promise<void> {
    const node = this.#random.pick(this.#hosts);
    await node.stop();
    await this.#update(2 * MIB, [this.#random.pick(this.#tables)]);
    await this.scene.pause(CLEANING_MS);
    await this.#changeLeaders(this.#others(node));
    startOnSmallDisk(node);
    await this.#heal();
    const copy = this.#lines.find((line) => line.includes('is rebuilt'));
    check(copy === undefined, () => `small-catch-up: ${copy}`);
  }

  /** A broker is down or cut off while more is written than the other disks have room for. */
  async absence(): Promise<void> {
    const { network } = this.scene.world;
    const node = this.#random.pick(this.#hosts);
    if (this.#random.chance(0.6)) await node.stop();
    else for (const other of this.nodes) if (other !== node) network.cut(other.address, node.address);
    await this.#update(2 * MIB);
    if (this.#random.chance(0.5)) await this.#changeLeaders(this.#others(node));
    await this.#update(LIVE_SIZE_BYTES);
    network.heal();
    startOnSmallDisk(node);
    await this.#disturbCopy(node);
  }

  /** The others do not wait at all for a broker that cannot write. */
  async badDisk(): Promise<void> {
    const node = this.#random.pick(this.#hosts);
    const faults = new LastingFaults(this.scene, this.nodes);
    const kind = this.#random.pick(['failedDisk', 'stalledDisk', 'fullDisk'] as const);
    this.#faulty = node;
    node.diskFails();
    faults.inject(kind, node);
    // Its own compaction must not make room.
    if (kind === 'fullDisk') node.machine.disk.faults.spaceSizeBytes = 0;
    await this.#update(3 * MIB);
    await this.#checkCompacted(this.#others(node));
    if (this.#random.chance(0.3)) await this.#update(LIVE_SIZE_BYTES);
    faults.end();
    startOnSmallDisk(node);
    await this.#disturbCopy(node);
  }

  async move(): Promise<void> {
    const { nodes, scene } = this;
    const target = this.#random.pick(nodes.filter((node) => !this.#hosts.includes(node)));
    await this.#update(3 * MIB);
    // A move to a broker that is down must not fill the disks of the others.
    const isLate = this.#random.chance(0.3);
    if (isLate) await target.stop();
    this.#hosts = [...this.#random.sample(this.#hosts).slice(1), target];
    const nodeIds = this.#hosts.map(({ nodeId }) => nodeId);
    for (const { name } of this.#tables) {
      const request = () =>
        runCommand(scene, nodes, (client) => reassign(client, name, 0, nodeIds).then(() => true));
      const isAccepted = await scene.until(async () => (await request()) === true, SETTLE_MS_MAX);
      check(isAccepted, () => `progress: ${name} cannot be moved`);
    }
    if (isLate) await this.#update(LIVE_SIZE_BYTES);
    startOnSmallDisk(target);
    await this.#update(3 * MIB);
  }

  async wipe(): Promise<void> {
    const node = this.#random.pick(this.#hosts);
    node.replaceDisk();
    await this.#update(3 * MIB);
    startOnSmallDisk(node);
    await this.#update(3 * MIB);
  }

  /** A damaged log is replaced although no client writes to it. */
  async damage(): Promise<void> {
    const node = this.#random.pick(this.#hosts);
    const { topicId } = replicaOn(node, this.#random.pick(this.#tables))!;
    await node.stop(true);
    const { disk } = node.machine;
    this.#faulty = node;
    node.diskFails();
    // The scan finds late damage only after one of two replicas has got its vote back.
    const paths = [...disk.files()].flatMap(([path]) =>
      path.includes(topicId) && path.endsWith('.data') ? path : [],
    );
    for (const path of paths.sort().slice(this.#random.pick([0, -3, -3])))
      disk.damage.flipBit(path, 50_000, 3);
    startOnSmallDisk(node);
    const isFound = await this.scene.until(() => node.hasLogged(/is damaged here/), SETTLE_MS_MAX);
    check(isFound, () => `damage: node ${node.nodeId} does not find it`);
    await this.#disturbCopy(node);
  }

  /** If the broker drops a log, it or the leader may lose power before the copy is complete. */
  async #disturbCopy(node: SimulatedNode): Promise<void> {
    const { nodes, scene } = this;
    const dropped = () => this.#tables.find((table) => replicaOn(node, table)?.log.isDropped);
    await scene.until(() => dropped() !== undefined || ailmentOf(nodes) === null, SETTLE_MS_MAX, 2);
    const table = dropped();
    if (table === undefined) return;
    const leader = this.#leaderOf(table);
    await scene.pause(this.#random.pick([0, 10, 100, 550]));
    const victims = this.#random.pick([[], [node], [leader ?? node], this.#hosts]);
    for (const victim of victims) victim.kill('power');
    scene.count(victims.length > 0 ? 'interrupted copies' : 'copies under load');
    // The third replica needs the vote of the dropped one, and then its acknowledgement.
    if (victims.length === 1 && this.#hosts.length === 3) await this.#update(1, [table]);
    for (const victim of victims) startOnSmallDisk(victim);
    await this.#update(2 * MIB);
  }
}
