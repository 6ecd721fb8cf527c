/** What operators do to a healthy cluster, by intent or by mistake. Each episode ends with the documented remedy. */
import { zeroUuid } from '../../../protocol';
import { isSettled } from '../../../src/metadata/transitions';
import type { TopicImage } from '../../../src/metadata/types';
import { SimulatedNode } from '../brokers/node';
import { compareReplicas } from '../brokers/replicas';
import type { Scene } from '../brokers/scene';
import { loseRandomEnd } from '../disk/lost-ends';
import { check } from '../violation';
import type { Records } from './records';
import { clusterOf, type Remedies } from './remedies';
import type { Episode, Scenario } from './scenario';

/** After this long without progress the operator reaches for `cluster recover`. */
const HEALS_WITHIN_MS = 3_000;
/** Under steady load, peers know of a write to a directory after this time. */
const WITNESSED_AFTER_MS = 3_500;
/** Nodes that dial each other have met by then. */
const MEETING_MS = 2_500;

export class Episodes implements Record<Episode, () => Promise<void>> {
  constructor(
    private readonly scene: Scene,
    private readonly nodes: readonly SimulatedNode[],
    private readonly records: Records,
    private readonly remedies: Remedies,
  ) {}

  get #random() {
    return this.scene.world.random;
  }

  #some(nodes: readonly SimulatedNode[], countMax = nodes.length): SimulatedNode[] {
    return this.#random.sample(nodes, this.#random.between(1, countMax));
  }

  async found({ isFounderLate, isFounderRestored, layout }: Scenario): Promise<void> {
    const { nodes, records, remedies, scene } = this;
    if (isFounderLate) {
      nodes[1]!.start();
      await scene.pause(12_000);
    }
    await remedies.startInAnyOrder(nodes);
    await remedies.settle('the first start');
    const founder = nodes[remedies.metadata!.voterIds[0]! - 1]!;
    const snapshot = founder.machine.disk.snapshot();
    if (layout.laterVoters !== undefined) await remedies.appointVoters(layout.laterVoters);
    for (let count = 1; count <= Math.min(3, remedies.brokers.length); count++)
      await remedies.createTopic(this.#random.sample(remedies.brokers, count));
    if (!isFounderRestored) return;
    await remedies.settle('the new voters');
    scene.count('restored founders');
    await founder.stop(true);
    await records.destroying(() => founder.replaceDisk(snapshot));
    founder.start();
  }

  async restart(): Promise<void> {
    const nodes = this.#some(this.nodes);
    await this.remedies.stopAll(nodes);
    await this.remedies.startInAnyOrder(nodes);
  }

  async move(): Promise<void> {
    const { topics } = this.remedies;
    if (topics.length > 0)
      await this.remedies.move(this.#random.pick(topics), this.#some(this.remedies.brokers));
  }

  /** One node returns with an empty disk while the others run. No command is needed if it was not the only voter. */
  async wipe(): Promise<void> {
    const node = this.#random.pick(this.nodes);
    const isOnlyVoter = this.#isOnlyVoter(node);
    const cluster = clusterOf(node);
    await this.records.destroying(() => node.replaceDisk());
    await this.scene.pause(this.#random.pick([0, 300, 2_000]));
    node.start();
    await this.scene.until(() => clusterOf(node) !== null, MEETING_MS);
    check(
      clusterOf(node) === cluster,
      () => `one-cluster: node ${node.nodeId} has not joined the running cluster`,
    );
    if (isOnlyVoter) await this.remedies.recover([node]);
  }

  /** A node runs on an empty disk for a while, and then gets its own disk back. No command is needed. */
  async returnedDisk(): Promise<void> {
    const { nodes, records, remedies, scene } = this;
    const node = this.#random.pick(nodes.filter((one) => !this.#isOnlyVoter(one)));
    await node.stop();
    const original = node.machine.disk.snapshot();
    await records.destroying(() => node.replaceDisk());
    node.start();
    await scene.pause(this.#random.pick([300, MEETING_MS, 2 * MEETING_MS]));
    if (this.#random.chance(0.3)) await remedies.stopAll();
    else await node.stop();
    await records.destroying(() => node.replaceDisk(original));
    await remedies.startInAnyOrder(nodes);
  }

  /** Any nodes but all lose their disks, while replicas move or a survivor is behind. */
  async disaster(): Promise<void> {
    const { nodes, records, remedies } = this;
    const lost = this.#some(nodes, nodes.length - 1);
    const survivors = nodes.filter((node) => !lost.includes(node));
    const cluster = clusterOf(survivors[0]!);
    if (this.#random.chance(0.4)) await this.#leaveBehind(this.#random.pick(survivors));
    if (this.#random.chance(0.5)) {
      await remedies.stopAll(lost.filter(({ nodeId }) => !remedies.metadata?.voterIds.includes(nodeId)));
      if (this.#random.chance(0.5)) await lost[0]!.stop();
      await this.move();
    }
    if (this.#random.chance(0.5)) return remedies.recover(lost);
    if (this.#random.chance(0.6)) await remedies.stopAll();
    await records.destroying(() => {
      for (const node of lost) node.replaceDisk();
    });
    await remedies.startInAnyOrder(nodes);
    if (this.#random.chance(0.3)) await this.restart();
    await this.#repair(lost, cluster);
  }

  /** After an outage, node 1 comes up first and with an empty disk. */
  async emptyFounder(): Promise<void> {
    const { nodes, records, remedies, scene } = this;
    const founder = nodes[0]!;
    const cluster = clusterOf(founder);
    await remedies.stopAll();
    await records.destroying(() => founder.replaceDisk());
    for (let starts = this.#random.between(1, 2); starts > 0; starts--) {
      await founder.stop();
      founder.start();
      await scene.until(() => founder.broker !== null, MEETING_MS);
    }
    await remedies.startInAnyOrder(nodes);
    await this.#repair([founder], cluster);
  }

  /** For nodes that have returned empty while others were down, and may have founded a second cluster. */
  async #repair(lost: readonly SimulatedNode[], cluster: string | null): Promise<void> {
    const { nodes, remedies, scene } = this;
    const isHealthy = await remedies.heals(HEALS_WITHIN_MS);
    const outsiders = lost.filter((node) => clusterOf(node) !== null && clusterOf(node) !== cluster);
    if (outsiders.length > 0) {
      scene.count('second clusters');
      const others = nodes.filter((node) => !outsiders.includes(node));
      const isRefused = [outsiders, others].every((side) => side.some((node) => node.hasLogged(/Refus/)));
      check(
        isRefused,
        () => `one-cluster: the second cluster of node ${outsiders[0]!.nodeId} is not refused`,
      );
    }
    if (!isHealthy) await remedies.recover(lost);
  }

  /** Most voters lose their disks. The node whose metadata goes on has often missed the newest topic. */
  async lostMajority(): Promise<void> {
    const { nodes, remedies } = this;
    const { voterIds } = remedies.metadata!;
    const voters = nodes.filter(({ nodeId }) => voterIds.includes(nodeId));
    const lost = this.#random.sample(voters, Math.floor(voters.length / 2) + 1);
    const keeper = [...voters, ...nodes].find((node) => !lost.includes(node))!;
    if (this.#random.chance(0.6)) await this.#leaveBehind(keeper);
    await remedies.recover(lost);
  }

  /** Two of three replicas are lost. While one stays away, the other returns or is replaced, and must get its vote. */
  async lateReturn(): Promise<void> {
    const { remedies, scene } = this;
    const [survivor, back, away, heir = back] = this.#random.sample(remedies.brokers);
    if (!survivor || !back || !away || !heir) return;
    const name = await remedies.createTopic([survivor, back, away]);
    await remedies.settle('a new topic');
    // An empty node finds the cluster only through its configured voters or bootstrap server.
    if ((remedies.layout.staticVoters ?? [1]).join() === String(away.nodeId)) return;
    await remedies.recover([back, away], null, [back]);
    const isRepaired = await scene.until(async () => {
      const topic = remedies.topics.find((one) => one.name === name);
      const partition = topic?.partitions[0];
      if (topic === undefined || partition === undefined) return false;
      if (!partition.replicas.includes(heir.nodeId)) await remedies.move(topic, [survivor, heir, away]);
      const { inSyncReplicas } = remedies.metadata!.leadership(topic.id, 0);
      return isSettled(partition) && inSyncReplicas.includes(heir.nodeId);
    }, 5 * HEALS_WITHIN_MS);
    check(isRepaired, () => `progress: ${name} waits for the lost node ${away.nodeId}`);
    away.start();
  }

  /** A broker is lost while a partition with two replicas moves to it. The copy that is kept often starts last. */
  async lostTarget(): Promise<void> {
    const { remedies, scene } = this;
    if (remedies.brokers.length < 3) return;
    const { voterIds } = remedies.metadata!;
    const votes = ({ nodeId }: SimulatedNode): number => Number(voterIds.includes(nodeId));
    const drawn = this.#random.sample(remedies.brokers).sort((one, other) => votes(one) - votes(other));
    const [staying, target, leaving] = drawn as [SimulatedNode, SimulatedNode, SimulatedNode];
    const name = await remedies.createTopic([staying, leaving]);
    await remedies.settle('a new topic');
    const topic = remedies.topics.find((one) => one.name === name)!;
    await target.stop();
    await remedies.move(topic, [staying, target]);
    await scene.pause(300);
    await remedies.recover([target], this.#random.chance(0.7) ? staying : null);
    await remedies.settle('a lost target');
    check(
      !staying.hasLogged(new RegExp(`${name}-0 is fenced`)),
      () => `kept: the recovered copy of ${name} was fenced`,
    );
  }

  /** The others create a topic and move one while this node is down. */
  async #leaveBehind(node: SimulatedNode): Promise<void> {
    await node.stop();
    const others = this.remedies.brokers.filter((other) => other !== node);
    if (others.length === 0) return;
    await this.remedies.createTopic(this.#some(others));
    await this.remedies.move(this.#random.pick(this.remedies.topics), this.#some(others));
    await this.scene.pause(300);
    await this.records.write();
  }

  /** A node is restored from a snapshot of its volume. No command is needed where the manual promises detection. */
  async oldDisk(): Promise<void> {
    const { nodes, records, remedies, scene } = this;
    const node = this.#random.pick(nodes);
    const snapshot = node.machine.disk.snapshot();
    if (this.#random.chance(0.3)) await remedies.createTopic(this.#some(remedies.brokers));
    await remedies.settle('a snapshot');
    const hasWritten = node.userReplicas().length > 0;
    const isWitnessed = this.#random.chance(0.8);
    const isDetected = isWitnessed && !this.#isOnlyVoter(node);
    if (isWitnessed && this.#random.chance(0.3)) await scene.pause(WITNESSED_AFTER_MS);
    else if (isWitnessed) await node.stop(true);
    if (this.#random.chance(0.5)) await remedies.stopAll(nodes, isWitnessed || undefined);
    await records.destroying(() => node.replaceDisk(snapshot));
    const linesBefore = scene.logged.length;
    await remedies.startInAnyOrder(nodes);
    if (isDetected && hasWritten) {
      const report = `Node ${node.nodeId} has started on an older copy`;
      const isReported = () => scene.logged.slice(linesBefore).some((line) => line.includes(report));
      check(
        await scene.until(isReported, MEETING_MS),
        () => `detected: no peer reports the old disk of node ${node.nodeId}`,
      );
    }
    if (isDetected) return;
    const forgetTruncated = (): void => records.forgetTruncated(scene.logged.slice(linesBefore));
    const fenced = (): SimulatedNode[] => nodes.filter((one) => one.hasLogged(/is fenced on this node/));
    const needsRemedy = async (): Promise<boolean> => {
      const isHealthy = await remedies.heals(HEALS_WITHIN_MS);
      forgetTruncated();
      return !isHealthy && fenced().length > 0;
    };
    if (!(await needsRemedy())) return;
    scene.count('fenced');
    await remedies.recover([node]);
    if (!(await needsRemedy())) return;
    // Without a majority the emptied node has not received the metadata log, so it is still lost.
    const stillEmpty = node.broker === null ? [node] : [];
    await remedies.recover([...new Set([...fenced(), ...stillEmpty])]);
  }

  /**
   * A restored voter and one that has missed its last writes elect a leader before they reach any other node, often in a
   * term that was used already. No command is needed, and no acknowledged record of either history may vanish.
   */
  async secondHistory(): Promise<void> {
    const { nodes, records, remedies, scene } = this;
    const { voterIds } = remedies.metadata!;
    const voters = remedies.brokers.filter(({ nodeId }) => voterIds.includes(nodeId));
    if (voters.length !== 3) return;
    const [restored, behind] = this.#random.sample(voters) as [SimulatedNode, SimulatedNode];
    const pair = [restored, behind];
    const witnesses = nodes.filter((node) => !pair.includes(node));
    if (this.#random.chance(0.6)) await restored.stop(false);
    await behind.stop(false);
    const snapshot = restored.machine.disk.snapshot();
    restored.start();
    await scene.pause(MEETING_MS);
    if (this.#random.chance(0.5)) await remedies.createTopic([restored, witnesses[0]!]);
    await records.write();
    await scene.pause(WITNESSED_AFTER_MS);
    if (this.#random.chance(0.5)) await remedies.stopAll(witnesses);
    await records.destroying(() => restored.replaceDisk(snapshot));
    for (const one of pair)
      for (const other of witnesses) scene.world.network.block(one.address, other.address);
    await remedies.startInAnyOrder(pair);
    await scene.pause(2 * MEETING_MS);
    await records.write();
    scene.world.network.heal();
    await remedies.startInAnyOrder(witnesses);
    await scene.pause(MEETING_MS);
    if (nodes.some((one) => one.hasLogged(/another history/))) scene.count('reused terms');
    await this.settleAndCompare('a second history');
  }

  /**
   * The cluster crashes while one node is behind, and a file of another node is cut or zeroed. These two start first, and
   * must not outvote the intact copies. A node that refuses its directory gets an empty one.
   */
  async lostEnd(lose = loseRandomEnd): Promise<void> {
    const { nodes, records, remedies, scene } = this;
    const candidates = nodes.filter((node) => !this.#isOnlyVoter(node));
    const [damaged, behind] = this.#random.sample(candidates, 2) as [SimulatedNode, SimulatedNode];
    await behind.stop();
    await scene.pause(MEETING_MS);
    await records.write();
    records.isPaused = true;
    await scene.pause(WITNESSED_AFTER_MS);
    await remedies.stopAll(nodes, false);
    records.isPaused = false;
    let damage = '';
    await records.destroying(() => {
      damage = lose(damaged.machine.disk, this.#random);
      damaged.note(() => damage);
    });
    await remedies.startInAnyOrder([damaged, behind]);
    await scene.pause(MEETING_MS);
    await records.write();
    if (damaged.hasLogged(/the journal was rolled back/)) scene.count('shortened journals');
    if (damaged.startError !== null) await records.destroying(() => damaged.replaceDisk());
    await remedies.startInAnyOrder(nodes);
    // The scan after the start finds a damaged segment, and the leader replaces it.
    await scene.pause(HEALS_WITHIN_MS);
    const topic = remedies.topics.find(({ id }) => damage.includes(id) && damage.includes('.data '));
    if (topic !== undefined && topic.partitions[0]!.replicas.join() === String(damaged.nodeId))
      await this.#deleteIfQuarantined(topic, damaged);
    await this.settleAndCompare('a lost end');
    const fenced = nodes.find((one) => one !== damaged && one.hasLogged(/is fenced on this node/));
    check(fenced === undefined, () => `kept: an intact replica on node ${fenced?.nodeId} was fenced`);
  }

  async settleAndCompare(cause: string): Promise<void> {
    const { nodes, remedies, scene } = this;
    await remedies.settle(cause);
    await compareReplicas(
      nodes.map(({ broker }) => broker!),
      (durationMs) => scene.pause(durationMs),
    );
  }

  /** A read finds damage in the only replica. It then stays quarantined, because no leader can replace it. */
  async #deleteIfQuarantined({ id, name }: TopicImage, node: SimulatedNode): Promise<void> {
    await this.records.read(node, name);
    const reports = node.lines.join('\n').matchAll(new RegExp(`${id}-0: nothing from offset (\\d+) on`, 'g'));
    const offset = [...reports].at(-1)?.[1];
    if (offset === undefined) return;
    await this.records.auditBefore(node, name, Number(offset));
    check(await this.#deleteTopic(name), () => `progress: ${name} cannot be deleted`);
    this.scene.count('quarantined topics');
  }

  /** Resolves to whether the topic is gone. */
  async #deleteTopic(name: string): Promise<boolean> {
    const topics = [{ name, topicId: zeroUuid }];
    this.records.forgetTopic(name);
    const isDeleted = await this.scene.until(async () => {
      await this.remedies.request((metadata, done) =>
        metadata.deleteTopics({ topics, timeoutMs: 1_000 }, done),
      );
      return this.remedies.topics.every((topic) => topic.name !== name);
    }, HEALS_WITHIN_MS);
    this.records.forgetTopic(name);
    return isDeleted;
  }

  #isOnlyVoter({ nodeId }: SimulatedNode): boolean {
    return this.remedies.metadata!.voterIds.join() === String(nodeId);
  }

  /** A second process runs on a copy of the disk. */
  async clone(): Promise<void> {
    const { nodes, scene } = this;
    const original = this.#random.pick(nodes);
    const clone = new SimulatedNode(scene, { ...original.plan, address: '10.0.0.99' });
    clone.replaceDisk(original.machine.disk);
    const losses = () => nodes.flatMap(({ lines }) => lines).filter((line) => /Lost node/.test(line)).length;
    const before = losses();
    clone.start();
    await scene.pause(MEETING_MS);
    check(losses() === before, () => `one-process: the clone of node ${original.nodeId} has displaced it`);
    check(
      clone.hasLogged(/Refus/),
      () => `one-process: the clone of node ${original.nodeId} logs no refusal`,
    );
    if (clone.failure !== null) throw clone.failure;
    clone.kill();
  }

  /** A broker is restarted as a controller only, without a drain. */
  async role(): Promise<void> {
    const candidates = this.nodes.filter(({ roles }) => roles === 'broker,controller');
    if (candidates.length === 0) return;
    const node = this.#random.pick(candidates);
    await node.stop();
    node.roles = 'controller';
    node.start();
    await this.scene.pause(MEETING_MS);
    const led = [...(node.broker?.services.partitions.all() ?? [])].find(
      ({ isLeader, topicName }) => isLeader && !topicName.startsWith('__'),
    );
    check(led === undefined, () => `progress: controller ${node.nodeId} leads ${led?.topicName}`);
    await node.stop();
    node.roles = 'broker,controller';
    node.start();
  }

  /** A topic is deleted while a broker is down. Its space is freed there too. */
  async deletion(): Promise<void> {
    const { nodes, records, remedies, scene } = this;
    const name = await remedies.createTopic(remedies.brokers);
    await remedies.settle('a new topic');
    const { voterIds } = remedies.metadata!;
    const absent = remedies.brokers.filter(({ nodeId }) => voterIds.length > 1 || nodeId !== voterIds[0]);
    await this.#random.pick(absent).stop();
    const wasDeleted = await this.#deleteTopic(name);
    await remedies.startInAnyOrder(nodes);
    // A node that was just rolled back does not vote, so there may have been no majority without the absent one.
    if (!wasDeleted) check(await this.#deleteTopic(name), () => `progress: ${name} cannot be deleted`);
    await remedies.settle('a deletion');
    const isFreed = await scene.until(async () => !(await records.isStored(name)), 500);
    check(isFreed, () => `freed: a disk still has records of the deleted topic ${name}`);
  }
}
