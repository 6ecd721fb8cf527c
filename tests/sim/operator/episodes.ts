/** What operators do to a healthy cluster, by intent or by mistake. Each episode ends with the documented remedy. */
import { zeroUuid } from '../../../protocol';
import type { TopicImage } from '../../../src/metadata/types';
import { compareReplicas } from '../brokers/replicas';
import { loseRandomEnd } from '../disk/lost-ends';
import { check } from '../violation';
import type { Episode } from './plan';
import type { Records } from './records';
import type { Remedies } from './remedies';
import { Server, type Site } from './site';

/** After this long without progress the operator reaches for `cluster recover`. */
const HEALS_WITHIN_MS = 3_000;
/** Under steady load, peers know of a write to a directory after this time. */
const WITNESSED_AFTER_MS = 3_500;
/** Nodes that dial each other have met by then. */
const MEETING_MS = 2_500;

export class Episodes implements Record<Episode, () => Promise<void>> {
  readonly #site: Site;
  readonly #records: Records;
  readonly #remedies: Remedies;

  constructor(site: Site, records: Records, remedies: Remedies) {
    this.#site = site;
    this.#records = records;
    this.#remedies = remedies;
  }

  get #random() {
    return this.#site.world.random;
  }

  #some(servers: readonly Server[], countMax = servers.length): Server[] {
    return this.#site.draw(servers, this.#random.between(1, countMax));
  }

  async found(): Promise<void> {
    const site = this.#site;
    const { isFounderLate, isFounderRestored, layout } = site.plan;
    if (isFounderLate) {
      site.servers[1]!.start();
      await site.pause(12_000);
    }
    await site.startInAnyOrder(site.servers);
    await this.#remedies.settle('the first start');
    const founder = site.servers[this.#remedies.metadata!.voterIds[0]! - 1]!;
    const snapshot = founder.machine.disk.snapshot();
    if (layout.laterVoters !== undefined) await this.#remedies.appointVoters(layout.laterVoters);
    for (let count = 1; count <= Math.min(3, site.brokers.length); count++)
      await this.#remedies.createTopic(site.draw(site.brokers, count));
    if (!isFounderRestored) return;
    await this.#remedies.settle('the new voters');
    site.count('restored founders');
    await founder.stop(true);
    await this.#records.destroying(() => founder.replaceDisk(snapshot));
    founder.start();
  }

  async restart(): Promise<void> {
    const servers = this.#some(this.#site.servers);
    await this.#site.stopAll(servers);
    await this.#site.startInAnyOrder(servers);
  }

  async move(): Promise<void> {
    const { topics } = this.#remedies;
    if (topics.length > 0)
      await this.#remedies.move(this.#random.pick(topics), this.#some(this.#site.brokers));
  }

  /** One node returns with an empty disk while the others run. No command is needed if it was not the only voter. */
  async wipe(): Promise<void> {
    const server = this.#random.pick(this.#site.servers);
    const isOnlyVoter = this.#isOnlyVoter(server);
    const { cluster } = server;
    await this.#records.destroying(() => server.replaceDisk());
    await this.#site.pause(this.#random.pick([0, 300, 2_000]));
    server.start();
    await this.#site.until(() => server.cluster !== null, MEETING_MS);
    check(
      server.cluster === cluster,
      () => `one-cluster: node ${server.nodeId} has not joined the running cluster`,
    );
    if (isOnlyVoter) await this.#remedies.recover([server]);
  }

  /** A node runs on an empty disk for a while, and then gets its own disk back. No command is needed. */
  async returnedDisk(): Promise<void> {
    const site = this.#site;
    const server = this.#random.pick(site.servers.filter((one) => !this.#isOnlyVoter(one)));
    await server.stop();
    const original = server.machine.disk.snapshot();
    await this.#records.destroying(() => server.replaceDisk());
    server.start();
    await site.pause(this.#random.pick([300, MEETING_MS, 2 * MEETING_MS]));
    if (this.#random.chance(0.3)) await site.stopAll();
    else await server.stop();
    await this.#records.destroying(() => server.replaceDisk(original));
    await site.startInAnyOrder(site.servers);
  }

  /** Any nodes but all lose their disks, while replicas move or a survivor is behind. */
  async disaster(): Promise<void> {
    const site = this.#site;
    const lost = this.#some(site.servers, site.servers.length - 1);
    const survivors = site.servers.filter((server) => !lost.includes(server));
    const { cluster } = survivors[0]!;
    if (this.#random.chance(0.4)) await this.#leaveBehind(this.#random.pick(survivors));
    if (this.#random.chance(0.5)) {
      await site.stopAll(lost.filter(({ nodeId }) => !this.#remedies.metadata?.voterIds.includes(nodeId)));
      if (this.#random.chance(0.5)) await lost[0]!.stop();
      await this.move();
    }
    if (this.#random.chance(0.5)) return this.#remedies.recover(lost);
    if (this.#random.chance(0.6)) await site.stopAll();
    await this.#records.destroying(() => {
      for (const server of lost) server.replaceDisk();
    });
    await site.startInAnyOrder(site.servers);
    if (this.#random.chance(0.3)) await this.restart();
    await this.#repair(lost, cluster);
  }

  /** After an outage, node 1 comes up first and with an empty disk. */
  async emptyFounder(): Promise<void> {
    const site = this.#site;
    const founder = site.servers[0]!;
    const { cluster } = founder;
    await site.stopAll();
    await this.#records.destroying(() => founder.replaceDisk());
    for (let starts = this.#random.between(1, 2); starts > 0; starts--) {
      await founder.stop();
      founder.start();
      await site.until(() => founder.broker !== null, MEETING_MS);
    }
    await site.startInAnyOrder(site.servers);
    await this.#repair([founder], cluster);
  }

  /** For nodes that have returned empty while others were down, and may have founded a second cluster. */
  async #repair(lost: readonly Server[], cluster: string | null): Promise<void> {
    const site = this.#site;
    const isHealthy = await this.#remedies.heals(HEALS_WITHIN_MS);
    const outsiders = lost.filter((server) => server.cluster !== null && server.cluster !== cluster);
    if (outsiders.length > 0) {
      site.count('second clusters');
      const others = site.servers.filter((server) => !outsiders.includes(server));
      const isRefused = [outsiders, others].every((side) => side.some((server) => server.hasLogged(/Refus/)));
      check(
        isRefused,
        () => `one-cluster: the second cluster of node ${outsiders[0]!.nodeId} is not refused`,
      );
    }
    if (!isHealthy) await this.#remedies.recover(lost);
  }

  /** Most voters lose their disks. The node whose metadata goes on has often missed the newest topic. */
  async lostMajority(): Promise<void> {
    const site = this.#site;
    const { voterIds } = this.#remedies.metadata!;
    const voters = site.servers.filter(({ nodeId }) => voterIds.includes(nodeId));
    const lost = site.draw(voters, Math.floor(voters.length / 2) + 1);
    const keeper = [...voters, ...site.servers].find((server) => !lost.includes(server))!;
    if (this.#random.chance(0.6)) await this.#leaveBehind(keeper);
    await this.#remedies.recover(lost);
  }

  /** A broker is lost while a partition with two replicas moves to it. The copy that is kept often starts last. */
  async lostTarget(): Promise<void> {
    const site = this.#site;
    if (site.brokers.length < 3) return;
    const { voterIds } = this.#remedies.metadata!;
    const votes = ({ nodeId }: Server): number => Number(voterIds.includes(nodeId));
    const drawn = site.draw(site.brokers).sort((one, other) => votes(one) - votes(other));
    const [staying, target, leaving] = drawn as [Server, Server, Server];
    const name = await this.#remedies.createTopic([staying, leaving]);
    await this.#remedies.settle('a new topic');
    const topic = this.#remedies.topics.find((one) => one.name === name)!;
    await target.stop();
    await this.#remedies.move(topic, [staying, target]);
    await site.pause(300);
    await this.#remedies.recover([target], this.#random.chance(0.7) ? staying : null);
  }

  /** The others create a topic and move one while this node is down. */
  async #leaveBehind(server: Server): Promise<void> {
    await server.stop();
    const others = this.#site.brokers.filter((other) => other !== server);
    if (others.length === 0) return;
    await this.#remedies.createTopic(this.#some(others));
    await this.#remedies.move(this.#random.pick(this.#remedies.topics), this.#some(others));
    await this.#site.pause(300);
    await this.#records.write();
  }

  /** A node is restored from a snapshot of its volume. No command is needed where the manual promises detection. */
  async oldDisk(): Promise<void> {
    const site = this.#site;
    const server = this.#random.pick(site.servers);
    const snapshot = server.machine.disk.snapshot();
    if (this.#random.chance(0.3)) await this.#remedies.createTopic(this.#some(site.brokers));
    await this.#remedies.settle('a snapshot');
    const isWitnessed = this.#random.chance(0.8);
    const isDetected = isWitnessed && !this.#isOnlyVoter(server);
    if (isWitnessed && this.#random.chance(0.3)) await site.pause(WITNESSED_AFTER_MS);
    else if (isWitnessed) await server.stop(true);
    if (this.#random.chance(0.5)) await site.stopAll(site.servers, isWitnessed || undefined);
    await this.#records.destroying(() => server.replaceDisk(snapshot));
    const linesBefore = site.lines.length;
    await site.startInAnyOrder(site.servers);
    if (isDetected) return;
    const forgetTruncated = (): void => this.#records.forgetTruncated(site.lines.slice(linesBefore));
    const fenced = (): Server[] => site.servers.filter((one) => one.hasLogged(/is fenced on this node/));
    const needsRemedy = async (): Promise<boolean> => {
      const isHealthy = await this.#remedies.heals(HEALS_WITHIN_MS);
      forgetTruncated();
      return !isHealthy && fenced().length > 0;
    };
    if (!(await needsRemedy())) return;
    site.count('fenced');
    await this.#remedies.recover([server]);
    if (!(await needsRemedy())) return;
    // Without a majority the emptied node has not received the metadata log, so it is still lost.
    const stillEmpty = server.broker === null ? [server] : [];
    await this.#remedies.recover([...new Set([...fenced(), ...stillEmpty])]);
  }

  /**
   * A restored voter and one that has missed its last writes elect a leader before they reach any other node, often in a
   * term that was used already. No command is needed, and no acknowledged record of either history may vanish.
   */
  async secondHistory(): Promise<void> {
    const site = this.#site;
    const { voterIds } = this.#remedies.metadata!;
    const voters = site.brokers.filter(({ nodeId }) => voterIds.includes(nodeId));
    if (voters.length !== 3) return;
    const [restored, behind] = site.draw(voters) as [Server, Server];
    const pair = [restored, behind];
    const witnesses = site.servers.filter((server) => !pair.includes(server));
    if (this.#random.chance(0.6)) await restored.stop(false);
    await behind.stop(false);
    const snapshot = restored.machine.disk.snapshot();
    restored.start();
    await site.pause(MEETING_MS);
    if (this.#random.chance(0.5)) await this.#remedies.createTopic([restored, witnesses[0]!]);
    await this.#records.write();
    await site.pause(WITNESSED_AFTER_MS);
    if (this.#random.chance(0.5)) await site.stopAll(witnesses);
    await this.#records.destroying(() => restored.replaceDisk(snapshot));
    for (const one of pair)
      for (const other of witnesses) site.world.network.block(one.address, other.address);
    await site.startInAnyOrder(pair);
    await site.pause(2 * MEETING_MS);
    await this.#records.write();
    site.world.network.heal();
    await site.startInAnyOrder(witnesses);
    await site.pause(MEETING_MS);
    if (site.servers.some((one) => one.hasLogged(/another history/))) site.count('reused terms');
    await this.settleAndCompare('a second history');
  }

  /**
   * The cluster crashes while one node is behind, and a file of another node is cut or zeroed. These two start first, and
   * must not outvote the intact copies. A node that refuses its directory gets an empty one.
   */
  async lostEnd(lose = loseRandomEnd): Promise<void> {
    const site = this.#site;
    const candidates = site.servers.filter((server) => !this.#isOnlyVoter(server));
    const [damaged, behind] = site.draw(candidates, 2) as [Server, Server];
    await behind.stop();
    await site.pause(MEETING_MS);
    await this.#records.write();
    this.#records.isPaused = true;
    await site.pause(WITNESSED_AFTER_MS);
    await site.stopAll(site.servers, false);
    this.#records.isPaused = false;
    let damage = '';
    await this.#records.destroying(() => {
      damage = lose(damaged.machine.disk, this.#random);
      damaged.note(damage);
    });
    await site.startInAnyOrder([damaged, behind]);
    await site.pause(MEETING_MS);
    await this.#records.write();
    if (damaged.hasLogged(/the journal was rolled back/)) site.count('shortened journals');
    if (damaged.startError !== null) await this.#records.destroying(() => damaged.replaceDisk());
    await site.startInAnyOrder(site.servers);
    // The scan after the start finds a damaged segment, and the leader replaces it.
    await site.pause(HEALS_WITHIN_MS);
    const topic = this.#remedies.topics.find(({ id }) => damage.includes(id) && damage.includes('.data '));
    if (topic !== undefined && topic.partitions[0]!.replicas.join() === String(damaged.nodeId))
      await this.#deleteIfQuarantined(topic, damaged);
    await this.settleAndCompare('a lost end');
    const fenced = site.servers.find((one) => one !== damaged && one.hasLogged(/is fenced on this node/));
    check(fenced === undefined, () => `kept: an intact replica on node ${fenced?.nodeId} was fenced`);
  }

  async settleAndCompare(cause: string): Promise<void> {
    const site = this.#site;
    await this.#remedies.settle(cause);
    await compareReplicas(
      site.servers.map(({ broker }) => broker!),
      (durationMs) => site.pause(durationMs),
    );
  }

  /** A read finds damage in the only replica. It then stays quarantined, because no leader can replace it. */
  async #deleteIfQuarantined({ id, name }: TopicImage, server: Server): Promise<void> {
    await this.#records.read(server, name);
    const reports = server.lines
      .join('\n')
      .matchAll(new RegExp(`${id}-0: nothing from offset (\\d+) on`, 'g'));
    const offset = [...reports].at(-1)?.[1];
    if (offset === undefined) return;
    await this.#records.auditBefore(server, name, Number(offset));
    check(await this.#deleteTopic(name), () => `progress: ${name} cannot be deleted`);
    this.#site.count('quarantined topics');
  }

  /** Resolves to whether the topic is gone. */
  async #deleteTopic(name: string): Promise<boolean> {
    const topics = [{ name, topicId: zeroUuid }];
    this.#records.forgetTopic(name);
    const isDeleted = await this.#site.until(async () => {
      await this.#remedies.request((metadata, done) =>
        metadata.deleteTopics({ topics, timeoutMs: 1_000 }, done),
      );
      return this.#remedies.topics.every((topic) => topic.name !== name);
    }, HEALS_WITHIN_MS);
    this.#records.forgetTopic(name);
    return isDeleted;
  }

  #isOnlyVoter({ nodeId }: Server): boolean {
    return this.#remedies.metadata!.voterIds.join() === String(nodeId);
  }

  /** A second process runs on a copy of the disk. */
  async clone(): Promise<void> {
    const site = this.#site;
    const original = this.#random.pick(site.servers);
    const clone = new Server(site, original.nodeId, original.roles, '10.0.0.99');
    clone.replaceDisk(original.machine.disk);
    const losses = () =>
      site.servers.flatMap(({ lines }) => lines).filter((line) => /Lost node/.test(line)).length;
    const before = losses();
    clone.start();
    await site.pause(MEETING_MS);
    check(losses() === before, () => `one-process: the clone of node ${original.nodeId} has displaced it`);
    check(
      clone.hasLogged(/Refus/),
      () => `one-process: the clone of node ${original.nodeId} logs no refusal`,
    );
    clone.kill();
  }

  /** A broker is restarted as a controller only, without a drain. */
  async role(): Promise<void> {
    const candidates = this.#site.servers.filter(({ roles }) => roles === 'broker,controller');
    if (candidates.length === 0) return;
    const server = this.#random.pick(candidates);
    await server.stop();
    server.roles = 'controller';
    server.start();
    await this.#site.pause(MEETING_MS);
    const led = [...(server.broker?.services.partitions.all() ?? [])].find(
      ({ isLeader, topicName }) => isLeader && !topicName.startsWith('__'),
    );
    check(led === undefined, () => `progress: controller ${server.nodeId} leads ${led?.topicName}`);
    await server.stop();
    server.roles = 'broker,controller';
    server.start();
  }

  /** A topic is deleted while a broker is down. Its space is freed there too. */
  async deletion(): Promise<void> {
    const site = this.#site;
    const name = await this.#remedies.createTopic(site.brokers);
    await this.#remedies.settle('a new topic');
    const { voterIds } = this.#remedies.metadata!;
    const absent = site.brokers.filter(({ nodeId }) => voterIds.length > 1 || nodeId !== voterIds[0]);
    await this.#random.pick(absent).stop();
    const wasDeleted = await this.#deleteTopic(name);
    await site.startInAnyOrder(site.servers);
    // A node that was just rolled back does not vote, so there may have been no majority without the absent one.
    if (!wasDeleted) check(await this.#deleteTopic(name), () => `progress: ${name} cannot be deleted`);
    await this.#remedies.settle('a deletion');
    const isFreed = await site.until(async () => !(await this.#records.isStored(name)), 500);
    check(isFreed, () => `freed: a disk still has records of the deleted topic ${name}`);
  }
}
