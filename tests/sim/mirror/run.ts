/**
 * One seed of the mirror simulation. The source has the producers of the broker simulation, both clusters have its
 * faults, and an operator starts and promotes the mirror with the code of the command line.
 */
import { ErrorCode, ProduceRequest, ProduceResponse } from '../../../protocol';
import {
  baseOffsetOf,
  buildBatch,
  producerIdOf,
  readEndMarker,
  recordCountOf,
} from '../../../protocol/batch';
import { committedOffsets } from '../../../src/client/admin/groups';
import { earliestTimestamp, latestTimestamp, partitionName } from '../../../src/client/admin/offsets';
import type { Cluster } from '../../../src/client/cluster';
import { readGroups } from '../../../src/migration/common/groups';
import { PartitionReader } from '../../../src/migration/common/partition-reader';
import {
  beginPromotion,
  defineMirror,
  describeMirror,
  type MirroredPartition,
} from '../../../src/migration/mirror/admin/control';
import { Standstill } from '../../../src/migration/mirror/admin/standstill';
import { Administrator } from '../brokers/administrator';
import { Ledger } from '../brokers/ledger';
import { SimulatedNode } from '../brokers/node';
import { drawPlan, type Plan } from '../brokers/plan';
import { IdempotentProducer, PlainProducer } from '../brokers/producer';
import { compareReplicas } from '../brokers/replicas';
import { Scene } from '../brokers/scene';
import { Storm } from '../brokers/storm';
import { TransactionalWriter } from '../brokers/transactional';
import { createWorld, SimulatedMachine, type World } from '../host';
import { productClient } from '../product-client';
import type { SeedReport } from '../seed-program';
import { check, Violation } from '../violation';

const NAME = 'old';
const CALM_MS_MAX = 60_000;
const EVENTS_MAX = 5_000_000;
/** The leader epoch, before this position, is the one field that a mirror changes. */
const MAGIC_AT = 16;

/** Moves a plan to the addresses 10.0.1.x. */
const moved = (plan: Plan): Plan => JSON.parse(JSON.stringify(plan).replaceAll('10.0.0.', '10.0.1.'));

class Side {
  readonly scene: Scene;
  readonly nodes: readonly SimulatedNode[];
  readonly storm: Storm;
  readonly client: Cluster;

  constructor(world: World, plan: Plan, isTracing: boolean) {
    this.scene = new Scene(world, plan, new Ledger(), isTracing);
    this.nodes = plan.nodes.map((node) => new SimulatedNode(this.scene, node));
    this.storm = new Storm(this.scene, this.nodes);
    const { host } = new SimulatedMachine(world, { address: '192.0.2.251' });
    this.client = productClient(host, plan.nodes, 3_000);
  }

  get isUp(): boolean {
    return this.nodes.every(
      ({ broker }) => broker?.services.metadata.image.brokers.size === this.nodes.length,
    );
  }
}

class Run {
  readonly counts = { batches: 0, offsets: 0, forced: 0, aborted: 0 };
  readonly source: Side;
  readonly target: Side;
  readonly world: World;

  constructor(seed: number, isTracing: boolean) {
    const world = createWorld(seed);
    const stormMs = world.random.pick([500, 1_500, 3_000]);
    const draw = (): Plan => {
      const plan = drawPlan(seed, world.random.split());
      const slowed = Object.entries(plan.faultEveryMs).map(([kind, ms]) => [
        kind,
        (ms * stormMs) / plan.stormMs / 2,
      ]);
      return { ...plan, stormMs, restMs: 30, faultEveryMs: Object.fromEntries(slowed) };
    };
    this.world = world;
    this.source = new Side(world, draw(), isTracing);
    const plan = moved(draw());
    // The offsets topic may be created while brokers are down, so a lost disk could take its only copy.
    this.target = new Side(world, { ...plan, faultEveryMs: { ...plan.faultEveryMs, wipe: 0 } }, isTracing);
  }

  async play(): Promise<void> {
    const { source, target, world } = this;
    const sides = [source, target];
    const { plan } = source.scene;
    for (const node of sides.flatMap(({ nodes }) => nodes)) node.start();
    await this.#until('all brokers start', async () => sides.every(({ isUp }) => isUp));
    for (const topic of plan.topics) await new Administrator(source.scene, 'founder').create(topic);
    const isForced = world.random.chance(0.5);
    const players = [
      ...sides.map(({ storm }) => storm.play()),
      new IdempotentProducer(source.scene, 'sure').play(),
      new PlainProducer(source.scene, 'plain').play(),
      ...['a', 'b'].map((id) => new TransactionalWriter(source.scene, `exact-${id}`, `exact-${id}`).play()),
      new Administrator(source.scene, 'keeper').playRecords(),
      this.#operate(isForced),
    ];
    await source.scene.pause(plan.stormMs);
    for (const { scene, storm } of sides) {
      scene.phase = 'calm';
      storm.calm();
    }
    await Promise.all(players);
    if (!isForced) await this.#promoteAtStandstill();
    let partitions: readonly MirroredPartition[] = [];
    await this.#until('the promotion ends', async () => {
      const mirror = await describeMirror(target.client, NAME);
      ({ partitions } = mirror);
      return mirror.state === 'promoted' && target.isUp;
    });
    const expected = plan.topics.reduce((sum, topic) => sum + topic.partitions, 0);
    check(
      isForced || partitions.length === expected,
      () => `complete: ${partitions.length} of ${expected} partitions`,
    );
    for (const partition of partitions) {
      await this.#until(`${partitionName(partition)} is compared`, () => this.#compare(partition, isForced));
      await this.#writeAsNewProducer(partition);
    }
    if (!isForced) await this.#until('the groups are compared', () => this.#compareGroups());
    for (const { nodes, scene } of sides)
      await compareReplicas(
        nodes.map(({ broker }) => broker!),
        (durationMs) => scene.pause(durationMs),
      );
    for (const { scene } of sides) scene.phase = 'over';
  }

  /** Starts the mirror during the storm, tries to write to it, and perhaps forces its promotion. */
  async #operate(isForced: boolean): Promise<void> {
    const { client, scene } = this.target;
    const { random } = this.world;
    const { nodes, stormMs, topics } = this.source.scene.plan;
    await scene.pause(random.fraction() * stormMs * 0.3);
    const settings = new Map([
      ['bootstrap.servers', nodes.map(({ address, port }) => `${address}:${port}`).join()],
      ['topics', 'steady-*'],
      ['groups', '*'],
      ['replication.factor', String(Math.min(3, scene.plan.nodes.length))],
    ]);
    await this.#until('the mirror starts', () => defineMirror(client, NAME, settings).then(() => true));
    await scene.pause(random.fraction() * stormMs * 0.7);
    const written = await this.#produce({ topic: topics[0]!.name, partition: 0 }, -1).catch(() => null);
    check(written?.errorCode !== ErrorCode.NONE, () => 'read-only: a client has written to a mirrored topic');
    if (!isForced) return;
    this.counts.forced++;
    await this.#until('the promotion begins', () => beginPromotion(client, NAME).then(() => true));
  }

  async #promoteAtStandstill(): Promise<void> {
    const { client } = this.target;
    const { scheduler } = this.world;
    const standstill = new Standstill(2_000);
    await this.#until('the source stands still', async () => {
      const requestedMs = scheduler.nowMs;
      const mirror = await describeMirror(client, NAME);
      const obstacle = standstill.observe(mirror, requestedMs, scheduler.nowMs);
      if (obstacle !== null) throw Object.assign(new Error(obstacle), { code: 'WAITING' });
      return true;
    });
    await this.#until('the promotion begins', () => beginPromotion(client, NAME).then(() => true));
  }

  async #compare(at: MirroredPartition, isForced: boolean): Promise<boolean> {
    const name = partitionName(at);
    const [theirs, ours] = [
      new PartitionReader(this.source.client, at),
      new PartitionReader(this.target.client, at),
    ];
    const [sourceEnd, end] = [await theirs.offsetAt(latestTimestamp), await ours.offsetAt(latestTimestamp)];
    const [sourceStart, start] = [
      await theirs.offsetAt(earliestTimestamp),
      await ours.offsetAt(earliestTimestamp),
    ];
    const stable = await new PartitionReader(this.target.client, at, true).offsetAt(latestTimestamp);
    check(stable === end, () => `decided: ${name} has an open transaction at ${stable} after its promotion`);
    check(start <= sourceStart, () => `log-start: ${name} starts at ${start}, its source at ${sourceStart}`);
    const isWhole = end === sourceEnd && start === sourceStart;
    check(
      isForced || isWhole,
      () => `complete: ${name} has ${start} to ${end}, its source ${sourceStart} to ${sourceEnd}`,
    );
    const read = async (reader: PartitionReader, until: number): Promise<Buffer[]> => {
      const all: Buffer[] = [];
      for await (const { batches } of reader.read(sourceStart, until)) all.push(...batches);
      return all;
    };
    const [expected, copied] = [await read(theirs, sourceEnd), await read(ours, end)];
    const differsAt = copied.findIndex(
      (batch, index) =>
        expected[index]?.subarray(MAGIC_AT).equals(batch.subarray(MAGIC_AT)) !== true ||
        baseOffsetOf(batch, 0) !== baseOffsetOf(expected[index]!, 0),
    );
    const added = differsAt < 0 ? [] : copied.slice(differsAt);
    check(
      added.every(
        (batch) => isForced && recordCountOf(batch, 0) === 1 && readEndMarker(batch, 0)?.isCommit === false,
      ),
      () => `prefix: ${name} differs from its source at offset ${baseOffsetOf(added[0]!, 0)}`,
    );
    check(
      new Set(added.map((batch) => producerIdOf(batch, 0))).size === added.length,
      () => `${name} aborts a transaction twice`,
    );
    this.counts.batches += copied.length;
    this.counts.aborted += added.length;
    return true;
  }

  /** The source has had producers with these ids, and with higher sequences and epochs. */
  async #writeAsNewProducer(at: MirroredPartition): Promise<void> {
    const reader = new PartitionReader(this.target.client, at);
    let end = 0;
    await this.#until('the end is known', async () => {
      end = await reader.offsetAt(latestTimestamp);
      return true;
    });
    for (const producerId of [0, 1, 2, 1000, 2000]) {
      await this.#until(`a new producer writes to ${partitionName(at)}`, async () => {
        const { baseOffset, errorCode } = await this.#produce(at, producerId);
        if (errorCode !== ErrorCode.NONE)
          throw Object.assign(new Error(`error ${errorCode}`), { code: 'WAITING' });
        check(
          baseOffset === end++,
          () => `new-producer: producer ${producerId} passes for one of the source`,
        );
        return true;
      });
    }
  }

  async #produce({ partition, topic }: Pick<MirroredPartition, 'partition' | 'topic'>, producerId: number) {
    const { client } = this.target;
    const [view] = (await client.describe([topic])).topics;
    const identity = producerId < 0 ? {} : { producerId, producerEpoch: 0, baseSequence: 0 };
    const records = buildBatch({
      ...identity,
      records: [{ timestamp: -1, key: null, value: Buffer.from('new') }],
    });
    const { responses } = await (await client.broker(view!.partitions[partition]?.leaderId ?? -1)).send(
      { request: ProduceRequest, response: ProduceResponse, versionMax: 12 },
      {
        transactionalId: null,
        acks: -1,
        timeoutMs: 1_000,
        topicData: [{ name: topic, partitionData: [{ index: partition, records }] }],
      },
    );
    return responses[0]!.partitionResponses[0]!;
  }

  async #compareGroups(): Promise<boolean> {
    const { groups } = await readGroups(this.source.client, ['*'], () => true);
    for (const { group, offsets } of groups) {
      const here = await committedOffsets(this.target.client, group);
      for (const [index, one] of offsets.entries()) {
        const expected = Math.min(
          one.offset,
          await new PartitionReader(this.source.client, one).offsetAt(latestTimestamp),
        );
        const { leaderEpoch, offset } = here[index] ?? {};
        check(
          offset === expected && leaderEpoch === -1,
          () => `positions: ${group} is at ${offset} in epoch ${leaderEpoch}, not at ${expected}`,
        );
        this.counts.offsets++;
      }
    }
    return true;
  }

  /** Repeats `succeeds` after errors of the client. */
  async #until(what: string, succeeds: () => Promise<boolean>): Promise<void> {
    const { scheduler } = this.world;
    const deadlineMs = scheduler.nowMs + CALM_MS_MAX;
    let problem = '';
    const note = (error: NodeJS.ErrnoException): false => {
      if (error instanceof Violation || error.code === undefined) throw error;
      problem = error.message;
      for (const { client } of [this.source, this.target]) client.forget();
      return false;
    };
    while (!(await succeeds().catch(note))) {
      check(
        scheduler.nowMs < deadlineMs,
        () => `progress: not within ${CALM_MS_MAX} ms: ${what}. ${problem}`,
      );
      await this.source.scene.pause(100);
    }
  }
}

export async function runMirror(seed: number, isTracing = false): Promise<SeedReport> {
  // Outside a promise callback, the first tick would come before the pending callbacks, and the first run would differ.
  await Promise.resolve();
  const run = new Run(seed, isTracing);
  const { scheduler } = run.world;
  const sides = [run.source, run.target];
  const nodes = sides.flatMap((side) => side.nodes);
  let failure: unknown = null;
  const fail = (error: unknown): void => {
    failure ??= error;
  };
  process.on('unhandledRejection', fail);
  run.play().catch(fail);
  try {
    while (failure === null) {
      // Runs the callbacks of all settled promises, as Node does between two events.
      await new Promise((resolve) => process.nextTick(resolve));
      if (run.source.scene.phase === 'over') break;
      check(scheduler.step(), () => 'stuck: nothing more happens');
      for (const node of nodes) if (node.failure !== null) fail(node.failure);
      check(scheduler.eventCount < EVENTS_MAX, () => 'endless: too many events');
    }
  } catch (error) {
    fail(error);
  }
  // Node reports rejections without a handler only between turns of its own event loop.
  await new Promise((resolve) => setImmediate(resolve));
  process.off('unhandledRejection', fail);
  const faults = sides
    .flatMap(({ storm }) => Object.values(storm.counts))
    .reduce((sum, count) => sum + count, 0);
  const isBug = failure instanceof Error && !(failure instanceof Violation);
  const lines = [...run.source.scene.lines.map((line) => `${line}  (source)`), ...run.target.scene.lines];
  return {
    traceHash: scheduler.traceHash,
    failure: failure === null ? null : isBug ? (failure as Error).stack! : String(failure),
    counts: { ...run.counts, faults },
    lines: lines.sort((left, right) => Number.parseFloat(left) - Number.parseFloat(right)),
  };
}
