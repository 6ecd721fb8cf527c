/** One seed: faults and routine work in any order. In between, the operator stops any node that the check allows. */
import { electPreferredLeaders, reassign } from '../../../src/client/admin/membership';
import { requestStopCheck } from '../../../src/client/admin/stop-check';
import { noDiskFaults } from '../disk/faults';
import type { SeedReport } from '../seed-program';
import { check, Violation } from '../violation';
import { PARTITIONS, Site } from './site';

const STEPS = 8;
const THROTTLE = 'follower.replication.throttled.rate';
/** A batch of this size goes straight into its segment, so a full disk is noticed at once. */
const LARGE_SIZE_BYTES = 150_000;
const RECOVERY_MS_MAX = 60_000;

class Operator {
  readonly #site: Site;
  readonly #stopped = new Set<number>();
  readonly #failedDisks = new Set<number>();
  #hasFaults = false;

  constructor(site: Site) {
    this.#site = site;
  }

  async run(): Promise<void> {
    const site = this.#site;
    const { random } = site;
    await site.found();
    for (let step = 0; step < STEPS; step++) {
      await this.#disturb();
      await site.watch(random.pick([0, 100, 1_500]));
      if (random.chance(0.5)) await site.admin(electPreferredLeaders);
      await this.#stopIfAllowed();
      if (random.chance(0.4)) await this.#repair();
      else if (random.chance(0.7)) for (const nodeId of this.#stopped) this.#launch(nodeId);
    }
    await this.#repair();
  }

  async #disturb(): Promise<void> {
    const site = this.#site;
    const { random } = site;
    const kind = random.pick([
      'none',
      'move',
      'kill',
      'backlog',
      'backlog',
      'link',
      'fullDisk',
      'failedDisk',
      'stalledDisk',
    ] as const);
    if (kind === 'none' || site.running.length === 0) return;
    if (kind === 'move') return this.#move();
    const { machine, nodeId } = random.pick(site.running);
    const otherId = random.pick(site.nodeIds.filter((id) => id !== nodeId));
    site.note(kind, kind === 'link' ? [nodeId, otherId] : nodeId);
    this.#hasFaults = true;
    const { faults } = machine.disk;
    if (kind === 'backlog') await site.configure(THROTTLE, 1);
    if (kind === 'kill' || kind === 'backlog') this.#kill(nodeId);
    if (kind === 'link') site.world.network.cut(machine.address, site.node(otherId).machine.address);
    if (kind === 'fullDisk') faults.spaceSizeBytes = machine.disk.usedSizeBytes();
    if (kind === 'stalledDisk') faults.isStalled = true;
    if (kind === 'failedDisk') {
      Object.assign(faults, { writeErrorRate: 1, syncErrorRate: 1 });
      this.#failedDisks.add(nodeId);
    }
    // No check can know of a fault that no write and no heartbeat has met yet.
    await site.write(kind === 'fullDisk' ? LARGE_SIZE_BYTES : 1);
    await site.changeMetadata();
    await site.watch(500);
    await site.write();
    if (kind === 'backlog') this.#launch(nodeId);
  }

  async #move(): Promise<void> {
    const site = this.#site;
    const { name, replicationFactor } = site.random.pick(site.topics);
    const index = site.random.below(PARTITIONS);
    const replicas = this.#shuffled(site.brokerIds).slice(0, replicationFactor);
    site.note('move', [name, index, replicas]);
    await site.admin((client) => reassign(client, name, index, replicas));
  }

  async #stopIfAllowed(): Promise<void> {
    const site = this.#site;
    for (const nodeId of this.#shuffled(site.running.map((node) => node.nodeId))) {
      const obstacles = await this.#obstacles(nodeId);
      if (obstacles !== '') {
        site.note('stops refused', [nodeId, obstacles]);
        continue;
      }
      this.#endRecoveredDisks();
      const isImpaired = this.#hasFaults || this.#stopped.size > 0;
      const isGraceful = !site.node(nodeId).machine.disk.faults.isStalled && site.random.chance(0.5);
      site.note(isImpaired ? 'stops beside faults' : 'stops without faults', { nodeId, isGraceful });
      // The stop reports a disk that is full or has failed.
      if (isGraceful)
        await site.until(
          site
            .broker(nodeId)
            .stop()
            .catch(() => {}),
        );
      this.#kill(nodeId);
      return site.checkWritable(`the stop of node ${nodeId}`);
    }
  }

  /** A broker may free a little space and accept appends again. If its disk then fills, that is a fault after the check. */
  #endRecoveredDisks(): void {
    for (const { lines, machine } of this.#site.running) {
      const last = lines.findLast((line) => /appends are (?:accepted|refused)/.test(line));
      if (last?.endsWith('accepted')) machine.disk.faults.spaceSizeBytes = Number.POSITIVE_INFINITY;
    }
  }

  /** Empty if the check passes. */
  async #obstacles(nodeId: number): Promise<string> {
    const report = await this.#site.admin((client) => requestStopCheck(client, nodeId));
    return (
      report?.obstacles.map((one) => `${one.topic}-${one.partition}: ${one.message}`).join(' | ') ??
      'no response'
    );
  }

  /** A check that never passed would be safe too, so it must pass for every node once the faults have ended. */
  async #repair(): Promise<void> {
    const site = this.#site;
    site.note('repairs', [...this.#stopped]);
    site.world.network.heal();
    for (const nodeId of site.nodeIds) Object.assign(site.node(nodeId).machine.disk.faults, noDiskFaults());
    for (const nodeId of this.#failedDisks) this.#kill(nodeId);
    this.#failedDisks.clear();
    const deadlineMs = site.nowMs + RECOVERY_MS_MAX;
    const retry = async (lackOf: () => Promise<string>): Promise<void> => {
      for (let lack = await lackOf(); lack !== ''; lack = await lackOf()) {
        check(site.nowMs < deadlineMs, () => `progress: after the repair, ${lack}`);
        await site.watch(200);
      }
    };
    await retry(async () => {
      for (const nodeId of this.#stopped) this.#launch(nodeId);
      return site.running.length === site.nodeIds.length && (await site.configure(THROTTLE, 1e9))
        ? ''
        : 'the cluster does not serve';
    });
    for (const nodeId of site.nodeIds) await retry(() => this.#obstacles(nodeId));
    this.#hasFaults = false;
    if (site.random.chance(0.3)) this.#replaceDisk(site.random.pick(site.nodeIds));
  }

  #replaceDisk(nodeId: number): void {
    this.#site.note('emptyDisk', nodeId);
    this.#site.wipe(nodeId);
    this.#launch(nodeId);
  }

  #kill(nodeId: number): void {
    this.#site.crash(nodeId, 'process');
    this.#stopped.add(nodeId);
  }

  /** A broker may not start on a faulty disk. */
  #launch(nodeId: number): void {
    this.#stopped.delete(nodeId);
    this.#site.launch(nodeId).catch(() => this.#kill(nodeId));
  }

  #shuffled(ids: readonly number[]): number[] {
    const left = [...ids];
    return ids.flatMap(() => left.splice(this.#site.random.below(left.length), 1));
  }
}

export async function runStops(seed: number): Promise<SeedReport> {
  const site = new Site(seed);
  const failure = await new Operator(site).run().then(
    () => null,
    (error: Error) => (error instanceof Violation ? String(error) : `crash: ${error.stack}`),
  );
  const replicas = site.nodeIds.flatMap((nodeId) =>
    site
      .replicasOn(nodeId)
      .map(
        (one) =>
          `${one.name} [${one.replicas}] on node ${nodeId}: leader ${one.leaderId}, in sync [${one.reportedInSync}], end ${one.endOffset}, fault ${one.fault}`,
      ),
  );
  return {
    counts: site.counts,
    failure,
    lines: [...site.lines, ...replicas.sort()],
    traceHash: site.world.scheduler.traceHash,
  };
}
