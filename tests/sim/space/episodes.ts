/** What happens to a cluster whose disks have room for one copy of their compacted topics. */
import { noDiskFaults } from '../disk/faults';
import { Records } from '../operator/records';
import { Remedies } from '../operator/remedies';
import type { Server, Site } from '../operator/site';
import { check } from '../violation';
import { replicaOn, Tables } from './tables';

export const EPISODES = [
  'restart',
  'restart',
  'absence',
  'badDisk',
  'badDisk',
  'move',
  'wipe',
  'damage',
] as const;
export const CLEANER_BACKOFF_MS = 100;

const MIB = 1 << 20;
const LIVE_SIZE_BYTES = 12 * MIB;
/** The journal and the reserve take up to 6 MiB more. */
const DISK_SIZE_BYTES = 2 * LIVE_SIZE_BYTES + 4 * MIB;
const DIRTY_RATIO = 0.1;
const SETTLE_MS_MAX = 40_000;
/** Time for a leader and then its followers to compact. */
const CLEANING_MS = 5 * CLEANER_BACKOFF_MS;

export class Episodes implements Record<(typeof EPISODES)[number], () => Promise<void>> {
  readonly tables: Tables;
  readonly #site: Site;
  readonly #remedies: Remedies;
  /** The brokers that have the tables. */
  #hosts: readonly Server[] = [];
  /** The broker whose disk has a fault in this episode, and the first line of the episode. */
  #faulty: Server | null = null;
  #firstLine = 0;

  constructor(site: Site) {
    this.#site = site;
    this.tables = new Tables(site);
    this.#remedies = new Remedies(site, new Records(site));
  }

  get #random() {
    return this.#site.world.random;
  }

  get #lines(): readonly string[] {
    return this.#site.lines.slice(this.#firstLine);
  }

  #start(server: Server): void {
    Object.assign(server.machine.disk.faults, noDiskFaults(), { spaceSizeBytes: DISK_SIZE_BYTES });
    server.start();
  }

  async found(): Promise<void> {
    const site = this.#site;
    for (const server of site.servers) this.#start(server);
    await this.#heal();
    this.#hosts = site.draw(site.servers, this.#random.pick([2, 3, 3, 3]));
    const configs = {
      'cleanup.policy': 'compact',
      'segment.bytes': `${MIB}`,
      'min.cleanable.dirty.ratio': `${DIRTY_RATIO}`,
      'min.insync.replicas': '1',
      'delete.retention.ms': '0',
    };
    const count = this.#random.pick([1, 1, 2]);
    for (let at = 0; at < count; at++) {
      const name = await this.#remedies.createTopic(site.draw(this.#hosts), configs);
      await this.tables.fill(name, LIVE_SIZE_BYTES / count);
    }
    await this.settle();
  }

  async #heal(): Promise<void> {
    // The leader of an idle partition learns of a dropped log a moment later.
    const hasDropped = (server: Server): boolean =>
      this.tables.all.some((table) => replicaOn(server, table)?.log.isDropped);
    const ailment = (): string | null =>
      this.#remedies.ailment ?? (this.#hosts.some(hasDropped) ? 'a replica has dropped its log' : null);
    check(await this.#site.until(() => ailment() === null, SETTLE_MS_MAX), () => `in-sync: ${ailment()}`);
  }

  /** Ends an episode: every replica is in sync, and no healthy disk has been full. */
  async settle(): Promise<void> {
    await this.#heal();
    await this.#checkCompacted(this.#hosts);
    await this.#heal();
    const trouble = this.#lines.find(
      (line) => /error: |ENOSPC/.test(line) && !line.includes(` ${this.#faulty?.address}  `),
    );
    check(trouble === undefined, () => `healthy-disks: ${trouble}`);
    this.#faulty = null;
    this.#firstLine = this.#site.lines.length;
  }

  async #checkCompacted(servers: readonly Server[]): Promise<void> {
    const isDirty = (server: Server): boolean =>
      this.tables.all.some((table) => {
        const { cleanedOffset, segments, sizeBytes } = replicaOn(server, table)!.log;
        const dirty = segments.slice(0, -1).filter(({ nextOffset }) => nextOffset > cleanedOffset);
        return dirty.reduce((sum, segment) => sum + segment.sizeBytes, 0) > DIRTY_RATIO * sizeBytes;
      });
    const isClean = await this.#site.until(() => !servers.some(isDirty), SETTLE_MS_MAX);
    check(isClean, () => `compacted: node ${servers.find(isDirty)?.nodeId} does not compact`);
  }

  #others(server: Server): readonly Server[] {
    return this.#hosts.filter((other) => other !== server);
  }

  /** Moves the leaderships to one of `servers`, or restarts it, so that it forgets all about other replicas. */
  async #changeLeaders(servers: readonly Server[]): Promise<void> {
    const server = this.#random.pick(servers);
    if (this.#random.chance(0.3)) {
      await server.stop(false);
      this.#start(server);
    }
    for (const table of this.tables.all) {
      const leader = this.tables.leaderOf(table);
      const next = servers.find((one) => one !== leader);
      if (leader && next) replicaOn(leader, table)!.transferLeadership(next.nodeId);
    }
    await this.#site.pause(CLEANING_MS);
  }

  /** A broker that has missed little gets only that, whichever replica leads meanwhile. */
  async restart(): Promise<void> {
    const server = this.#random.pick(this.#hosts);
    await server.stop();
    await this.tables.update(2 * MIB, [this.#random.pick(this.tables.all)]);
    await this.#site.pause(CLEANING_MS);
    await this.#changeLeaders(this.#others(server));
    this.#start(server);
    await this.#heal();
    const copy = this.#lines.find((line) => line.includes('is rebuilt'));
    check(copy === undefined, () => `small-catch-up: ${copy}`);
  }

  /** A broker is down or cut off while more is written than the other disks have room for. */
  async absence(): Promise<void> {
    const { network } = this.#site.world;
    const server = this.#random.pick(this.#hosts);
    if (this.#random.chance(0.6)) await server.stop();
    else
      for (const other of this.#site.servers)
        if (other !== server) network.cut(other.address, server.address);
    await this.tables.update(2 * MIB);
    if (this.#random.chance(0.5)) await this.#changeLeaders(this.#others(server));
    await this.tables.update(LIVE_SIZE_BYTES);
    network.heal();
    this.#start(server);
    await this.#disturbCopy(server);
  }

  /** The others do not wait at all for a broker that cannot write. */
  async badDisk(): Promise<void> {
    const server = this.#random.pick(this.#hosts);
    const { disk } = server.machine;
    const failure = { writeErrorRate: 1, syncErrorRate: 1 };
    const fault = this.#random.pick([failure, { isStalled: true }, { spaceSizeBytes: 0 }]);
    server.note(`has a lasting fault: ${JSON.stringify(fault)}`);
    this.#faulty = server;
    Object.assign(disk.faults, fault);
    await this.tables.update(3 * MIB);
    await this.#checkCompacted(this.#others(server));
    if (this.#random.chance(0.3)) await this.tables.update(LIVE_SIZE_BYTES);
    if (fault === failure) server.kill();
    this.#start(server);
    await this.#disturbCopy(server);
  }

  async move(): Promise<void> {
    const site = this.#site;
    const target = this.#random.pick(site.servers.filter((server) => !this.#hosts.includes(server)));
    await this.tables.update(3 * MIB);
    // A move to a broker that is down must not fill the disks of the others.
    const isLate = this.#random.chance(0.3);
    if (isLate) await target.stop();
    this.#hosts = [...site.draw(this.#hosts).slice(1), target];
    await site.until(async () => {
      const left = this.#remedies.topics.filter(
        ({ partitions }) => !partitions[0]!.replicas.includes(target.nodeId),
      );
      for (const topic of left) await this.#remedies.move(topic, this.#hosts);
      return left.length === 0;
    }, SETTLE_MS_MAX);
    if (isLate) await this.tables.update(LIVE_SIZE_BYTES);
    this.#start(target);
    await this.tables.update(3 * MIB);
  }

  async wipe(): Promise<void> {
    const server = this.#random.pick(this.#hosts);
    server.replaceDisk();
    await this.tables.update(3 * MIB);
    this.#start(server);
    await this.tables.update(3 * MIB);
  }

  /** A damaged log is replaced although no client writes to it. */
  async damage(): Promise<void> {
    const server = this.#random.pick(this.#hosts);
    const { topicId } = replicaOn(server, this.#random.pick(this.tables.all))!;
    await server.stop(true);
    const { disk } = server.machine;
    this.#faulty = server;
    // The scan finds late damage only after one of two replicas has got its vote back.
    const paths = [...disk.files()].flatMap(([path]) =>
      path.includes(topicId) && path.endsWith('.data') ? path : [],
    );
    for (const path of paths.sort().slice(this.#random.pick([0, -3, -3])))
      disk.damage.flipBit(path, 50_000, 3);
    this.#start(server);
    const isFound = await this.#site.until(() => server.hasLogged(/is damaged here/), SETTLE_MS_MAX);
    check(isFound, () => `damage: node ${server.nodeId} does not find it`);
    await this.#disturbCopy(server);
  }

  /** If the broker drops a log, it or the leader may lose power before the copy is complete. */
  async #disturbCopy(server: Server): Promise<void> {
    const site = this.#site;
    const dropped = () => this.tables.all.find((table) => replicaOn(server, table)?.log.isDropped);
    await site.until(() => dropped() !== undefined || this.#remedies.ailment === null, SETTLE_MS_MAX, 2);
    const table = dropped();
    if (table === undefined) return;
    const leader = this.tables.leaderOf(table);
    await site.pause(this.#random.pick([0, 10, 100, 550]));
    const victims = this.#random.pick([[], [server], [leader ?? server], this.#hosts]);
    for (const victim of victims) victim.kill('power');
    site.count(victims.length > 0 ? 'interrupted copies' : 'copies under load');
    // The third replica needs the vote of the dropped one, and then its acknowledgement.
    if (victims.length === 1 && this.#hosts.length === 3) await this.tables.update(1, [table]);
    for (const victim of victims) this.#start(victim);
    await this.tables.update(2 * MIB);
  }
}
