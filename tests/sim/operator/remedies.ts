/** The commands and procedures of the manual, on the production code. */
import { applyRecovery } from '../../../src/data-dir/recovery-steps';
import { surveyRecovery } from '../../../src/data-dir/recovery-survey';
import { listStrays, planRestoration, restoreStrays } from '../../../src/data-dir/strays';
import { METADATA_TOPIC_NAME } from '../../../src/metadata/topic-names';
import type { Metadata, TopicImage } from '../../../src/metadata/types';
import { ailmentOf } from '../brokers/health';
import type { SimulatedNode } from '../brokers/node';
import type { Scene } from '../brokers/scene';
import { check } from '../violation';
import { inspect, type Records } from './records';
import type { Layout } from './scenario';

const timeoutMs = 1_000;
const SETTLE_MS_MAX = 15_000;
const LATE_START_MS = 2_000;

/** Tells clusters apart, also those with the same id. null: the disk belongs to none yet. */
export const clusterOf = ({ machine }: SimulatedNode): string | null =>
  machine.disk.contents('cluster')?.toString('base64') ?? null;

export class Remedies {
  #topicCount = 0;

  constructor(
    readonly scene: Scene,
    readonly nodes: readonly SimulatedNode[],
    private readonly records: Records,
    readonly layout: Layout,
  ) {}

  get brokers(): readonly SimulatedNode[] {
    return this.nodes.filter(({ isBroker }) => isBroker);
  }

  /** Of the first broker that serves. */
  get metadata(): Metadata | null {
    return this.nodes.find(({ broker }) => broker !== null)?.broker?.services.metadata ?? null;
  }

  get topics(): readonly TopicImage[] {
    return [...(this.metadata?.image.topicsByName.values() ?? [])];
  }

  async startInAnyOrder(nodes: readonly SimulatedNode[]): Promise<void> {
    for (const node of this.scene.world.random.sample(nodes.filter(({ isRunning }) => !isRunning))) {
      node.start();
      await this.scene.pause(this.scene.world.random.pick([0, 0, 30, 400, 1_500]));
    }
  }

  async stopAll(nodes = this.nodes, isOrderly?: boolean): Promise<void> {
    await Promise.all(nodes.map((node) => node.stop(isOrderly)));
  }

  /** Resolves to null if no broker serves, or none responds. */
  request<T>(send: (metadata: Metadata, done: (result: T) => void) => void): Promise<T | null> {
    const { metadata } = this;
    if (metadata === null) return Promise.resolve(null);
    const late = this.scene.pause(2 * timeoutMs).then(() => null);
    return Promise.race([new Promise<T>((resolve) => send(metadata, resolve)), late]);
  }

  async createTopic(replicas: readonly SimulatedNode[]): Promise<string> {
    const name = `t${++this.#topicCount}`;
    const assignments = [{ partitionIndex: 0, brokerIds: replicas.map(({ nodeId }) => nodeId) }];
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
    this.scene.note(() => `creates ${name} on ${assignments[0]!.brokerIds}`);
    await this.request((metadata, done) =>
      metadata.createTopics({ topics, validateOnly: false, isAutomatic: false, timeoutMs }, done),
    );
    return name;
  }

  /** Does not wait for the end of the move. */
  async move({ name }: TopicImage, target: readonly SimulatedNode[]): Promise<void> {
    const partitions = [{ name, index: 0, replicas: target.map(({ nodeId }) => nodeId) }];
    this.scene.note(() => `moves ${name} to ${partitions[0]!.replicas}`);
    await this.request((metadata, done) =>
      metadata.reassign({ partitions, mayChangeFactor: true, timeoutMs }, done),
    );
  }

  async appointVoters(wanted: readonly number[]): Promise<void> {
    const isDone = await this.scene.until(async () => {
      const { image, voterIds } = this.metadata!;
      const nodeId =
        wanted.find((id) => !voterIds.includes(id)) ?? voterIds.find((id) => !wanted.includes(id));
      if (nodeId === undefined) return true;
      const { incarnation } = image.nodes.get(nodeId)!;
      const change = { nodeId, incarnation, isVoter: wanted.includes(nodeId), timeoutMs };
      await this.request((metadata, done) => metadata.changeVoter(change, done));
      return false;
    }, SETTLE_MS_MAX);
    check(isDone, () => `progress: the voters do not become ${wanted}`);
  }

  /** Waits for a healthy cluster, and meanwhile gives up the partitions that no disk has. */
  async heals(withinMs: number): Promise<boolean> {
    return this.scene.until(async () => {
      if (ailmentOf(this.nodes) === null && (await this.records.write()).size === this.topics.length)
        return true;
      for (const { id: topicId } of this.topics) {
        if (this.metadata === null || this.metadata.leadership(topicId, 0).leaderId >= 0) continue;
        if (!this.metadata.image.topicsById.has(topicId)) continue;
        await this.request((metadata, done) => metadata.electUnclean({ topicId, index: 0, timeoutMs }, done));
      }
      return false;
    }, withinMs);
  }

  /** Demands a healthy cluster, and audits its records. */
  async settle(after: string): Promise<void> {
    const isHealthy = await this.heals(SETTLE_MS_MAX);
    check(isHealthy, () => `progress: after ${after}, ${ailmentOf(this.nodes) ?? 'a topic takes no writes'}`);
    await this.records.audit();
  }

  /**
   * "A lost majority" of the manual.
   *
   * @param late  A survivor that starts well after the others.
   * @param returning  The lost nodes that are started again.
   */
  async recover(
    lost: readonly SimulatedNode[],
    late: SimulatedNode | null = null,
    returning = lost,
  ): Promise<void> {
    const { nodes, records, scene } = this;
    const survivors = nodes.filter((node) => !lost.includes(node));
    await this.stopAll();
    await records.destroying(() => {
      for (const node of lost) node.replaceDisk();
    });
    scene.count('recoveries');
    const lostIds = lost.map(({ nodeId }) => nodeId);
    const preferred = await choosePreferred(survivors, lostIds);
    for (const node of survivors) {
      await this.#offline(node, async () => {
        const { host } = node.machine;
        const steps = await survey(node, lostIds, preferred);
        node.note(() => `recovers: ${steps.map(({ outcome, name }) => `${name} ${outcome}`).join(', ')}`);
        await applyRecovery(host, steps, lostIds);
      });
    }
    await this.startInAnyOrder(survivors.filter((node) => node !== late));
    if (late !== null) await scene.pause(LATE_START_MS);
    late?.start();
    const founders = this.layout.staticVoters ?? [];
    if (founders.length > 1 && founders.every((nodeId) => lostIds.includes(nodeId))) {
      const first = nodes[founders[0]! - 1]!;
      first.start();
      const hasJoined = await scene.until(() => clusterOf(first) !== null, SETTLE_MS_MAX);
      check(hasJoined, () => `progress: node ${first.nodeId} does not join the survivors`);
    }
    await this.startInAnyOrder(returning);
  }

  /** "Stray logs" of the manual, for one log of each broker. */
  async restoreStrays(): Promise<void> {
    for (const node of this.brokers) {
      if ([...node.broker!.services.counters.strayLogs].length === 0) continue;
      this.records.isPaused = true;
      await this.scene.pause(timeoutMs);
      const topicName = await this.createTopic([node]);
      await node.stop();
      this.records.isPaused = false;
      let chosen: string | undefined;
      await this.#offline(node, async () => {
        const { host } = node.machine;
        const opened = { directory: 'data', inspection: (await inspect(host.disk))! };
        chosen ??= listStrays(opened).find(({ topic }) => topic !== METADATA_TOPIC_NAME)?.id;
        const strays = listStrays(opened).filter(({ id }) => id === chosen);
        node.note(() => `restores ${chosen} into ${topicName}`);
        await restoreStrays(host, await planRestoration(opened, strays, { topicName }));
      });
      this.scene.count('restorations');
      node.start();
      await this.settle('a restoration');
    }
  }

  /** Runs a command on a stopped node. It is often interrupted, and then given again. */
  async #offline(node: SimulatedNode, command: () => Promise<void>): Promise<void> {
    const { random } = this.scene.world;
    for (let isDone = false; !isDone;) {
      const interrupt = random.chance(0.4)
        ? [this.scene.pause(random.exponential(20)).then(() => false)]
        : [];
      isDone = await Promise.race([command().then(() => true), ...interrupt]);
      node.kill(random.pick(['power', 'process'] as const));
      if (isDone) return;
      node.note(() => 'its command is interrupted');
      this.scene.count('interruptions');
    }
  }
}

async function survey({ machine }: SimulatedNode, lost: readonly number[], preferred: readonly number[]) {
  return surveyRecovery({ directory: 'data', inspection: (await inspect(machine.disk))! }, lost, preferred);
}

/** The operator compares the lists of the survivors, and passes `--prefer` unless each log continues from one copy. */
async function choosePreferred(
  survivors: readonly SimulatedNode[],
  lost: readonly number[],
): Promise<readonly number[]> {
  for (const preferred of [[], ...survivors.map(({ nodeId }) => [nodeId])]) {
    const steps = (await Promise.all(survivors.map((node) => survey(node, lost, preferred)))).flat();
    const keepersOf = (name: string) => steps.filter((step) => step.name === name && step.outcome === 'kept');
    if (
      steps.every(
        ({ outcome, name }) => outcome === 'gone' || outcome === 'moved' || keepersOf(name).length === 1,
      )
    )
      return preferred;
  }
  return [];
}
