/**
 * One seed of the registry simulation: clients register, delete and read schemas through the stores of all brokers,
 * under the faults of the broker simulation and with compaction.
 */
import { SCHEMAS_TOPIC_NAME } from '../../../src/metadata/schemas-topic';
import { ReplicatedStore } from '../../../src/services/registry/replicated/store';
import type { WriteCommand, WriteResult } from '../../../src/services/registry/state/commands';
import { RegistryError } from '../../../src/services/registry/state/errors';
import { describeReplicas } from '../brokers/inside';
import { Ledger } from '../brokers/ledger';
import { SimulatedNode } from '../brokers/node';
import { drawPlan, FAULTS, type FaultKind, type Plan } from '../brokers/plan';
import { compareReplicas } from '../brokers/replicas';
import { storeOf } from '../brokers/rival-registrars';
import { Scene } from '../brokers/scene';
import { Storm } from '../brokers/storm';
import { createWorld } from '../host';
import type { SeededRandom } from '../random';
import type { SeedReport } from '../seed-program';
import { check, Violation } from '../violation';
import { SchemaLedger } from './ledger';

const CALM_MS_MAX = 30_000;
const EVENTS_MAX = 3_000_000;
/** A client gives up on a broker that may have died. Its request may still take effect. */
const RESPONSE_MS_MAX = 1_500;
/** Three such schemas fill one read of the log. */
const LARGE_LENGTH = 50_000;

function drawRegistryPlan(seed: number, random: SeededRandom): Plan {
  const plan = drawPlan(seed, random);
  const stormMs = random.pick([500, 1000, 2500]);
  const every = (kind: FaultKind): number => {
    const needsOthers = ['deafness', 'isolation', 'wipe'].includes(kind);
    // These leave a deposed leader running, or lose responses.
    const isFavoured = kind === 'isolation' || kind === 'resets';
    if (random.chance(isFavoured ? 0.15 : 0.6) || (needsOthers && plan.nodes.length === 1)) return 0;
    return stormMs * (0.1 + 0.7 * random.fraction());
  };
  // Some brokers have the registry off, and may still lead its topic.
  const nodes = plan.nodes.map((node, at) => ({
    ...node,
    settings: { 'registry.port': at === 0 || random.chance(0.8) ? '0' : '-1' },
  }));
  return {
    ...plan,
    nodes,
    stormMs,
    restMs: random.pick([5, 20, 50]),
    faultEveryMs: Object.fromEntries(FAULTS.map((kind) => [kind, every(kind)])) as Record<FaultKind, number>,
    brokerSettings: {
      ...plan.brokerSettings,
      'log.cleaner.delete.retention.ms': random.pick(['0', '50']),
      'write.caching': random.pick(['true', 'false']),
    },
  };
}

interface Version {
  readonly id: number;
  readonly version: number;
  readonly text: string;
}

class Run {
  readonly counts = { acknowledged: 0, failed: 0, reads: 0, erased: 0, compactions: 0, moves: 0 };
  readonly ledger = new SchemaLedger();
  readonly scene: Scene;
  readonly nodes: readonly SimulatedNode[];
  readonly storm: Storm;
  readonly #random: SeededRandom;
  readonly #twins = new WeakMap<object, ReplicatedStore>();
  #names = 0;
  #reachable: readonly SimulatedNode[];

  constructor(seed: number, isTracing: boolean) {
    const world = createWorld(seed);
    this.scene = new Scene(world, drawRegistryPlan(seed, world.random.split()), new Ledger(), isTracing);
    this.nodes = this.scene.plan.nodes.map((node) => new SimulatedNode(this.scene, node));
    this.#reachable = this.nodes;
    this.storm = new Storm(this.scene, this.nodes);
    this.#random = world.random.split();
  }

  async play(): Promise<void> {
    const { nodes, scene, storm } = this;
    for (const node of nodes) node.start();
    // A topic that is created on fewer brokers may not survive the loss of a disk.
    const knowsAll = ({ broker }: SimulatedNode): boolean =>
      broker?.services.metadata.image.brokers.size === nodes.length;
    await this.#until('all brokers start', async () => nodes.every(knowsAll));
    if (scene.plan.faultEveryMs.wipe > 0) await this.#until('a first write', () => this.#registerShared());
    const players = [
      storm.play(),
      this.#repeat(1, () => this.#registerShared()),
      this.#repeat(1, () => this.#registerShared()),
      this.#repeat(2, () => this.#playSubject()),
      this.#repeat(2, () => this.#playSubject()),
      this.#repeat(1, () => this.#read(this.#random.pick(nodes))),
      this.#repeat(1, async () => this.#peek()),
      this.#repeat(3, async () => this.#compact()),
      this.#repeat(20, async () => this.#move()),
    ];
    await scene.pause(scene.plan.stormMs);
    scene.phase = 'calm';
    storm.calm();
    await Promise.all(players);
    await this.#until('a write', () => this.#registerShared());
    for (const node of nodes) await this.#until(`node ${node.plan.nodeId} reads`, () => this.#read(node));
    await this.#eraseAndCompact();
    // A broker that starts now sees only what compaction has left.
    for (const node of nodes) node.crash('power');
    await this.#surely('after-restart');
    for (const node of nodes)
      await this.#until(`node ${node.plan.nodeId} reads again`, () => this.#read(node));
    await compareReplicas(
      nodes.map(({ broker }) => broker!),
      (durationMs) => scene.pause(durationMs),
    );
    scene.phase = 'over';
  }

  /** Deletes the schema with the highest id, while a broker without a replica, if there is one, is cut off. */
  async #eraseAndCompact(): Promise<void> {
    const { nodes, scene } = this;
    const { network } = scene.world;
    const last = await this.#surely('last');
    const { replicas } = nodes
      .find(({ broker }) => broker !== null)!
      .broker!.services.metadata.image.topicsByName.get(SCHEMAS_TOPIC_NAME)!.partitions[0]!;
    const away = nodes.findLast(({ plan }) => !replicas.includes(plan.nodeId));
    if (away !== undefined) {
      await this.#until('a read before the cut', () => this.#read(away, true));
      this.#reachable = nodes.filter((node) => node !== away);
      for (const { plan } of this.#reachable) network.block(away.plan.address, plan.address);
      // Longer than the links keep trying to deliver.
      await scene.pause(1_000);
    }
    await this.#erase('last', [last]);
    // The first round removes the schema, a later one its tombstone.
    for (let round = 0; round < 3; round++) {
      await this.#write({ kind: 'set-mode', subject: 'other', mode: 'READWRITE', isForced: false });
      for (const { broker } of nodes) broker?.upkeep.compact(SCHEMAS_TOPIC_NAME, () => {});
      await scene.pause(100);
    }
    network.heal();
    this.#reachable = nodes;
    if (away !== undefined) await this.#until('a read after the cut', () => this.#read(away, true));
  }

  async #repeat(pace: number, act: () => Promise<unknown>): Promise<void> {
    while (this.scene.phase === 'storm') {
      await act();
      await this.scene.rest(pace * this.scene.plan.restMs);
    }
  }

  async #until(what: string, succeeds: () => Promise<boolean>): Promise<void> {
    const { scheduler } = this.scene.world;
    const deadlineMs = scheduler.nowMs + CALM_MS_MAX;
    while (!(await succeeds())) {
      check(scheduler.nowMs < deadlineMs, () => `progress: not within ${CALM_MS_MAX} ms of calm: ${what}`);
      await this.scene.pause(20);
    }
  }

  async #surely(subject: string): Promise<Version> {
    let version: Version | null = null;
    await this.#until(`a write to ${subject}`, async () => {
      version = await this.#register(subject);
      return version !== null;
    });
    return version!;
  }

  /** A second store on a broker shares its turn to write, as a writer does whose turn has expired. */
  #twinOf({ broker }: SimulatedNode): ReplicatedStore | null {
    if (broker === null) return null;
    if (!this.#twins.has(broker)) this.#twins.set(broker, new ReplicatedStore(broker.services));
    return this.#twins.get(broker)!;
  }

  /** null: the outcome is unknown. */
  async #call<T>(
    node: SimulatedNode,
    what: string,
    run: (store: ReplicatedStore) => Promise<T>,
    isFirstStore = false,
  ): Promise<T | null> {
    const store = !isFirstStore && this.#random.chance(0.25) ? this.#twinOf(node) : storeOf(node);
    if (store === null) return null;
    const response = run(store).catch((error: unknown) => {
      if (!(error instanceof RegistryError)) throw error;
      node.note(() => `${what}: ${error.message}`);
      return null;
    });
    const result = await Promise.race([response, this.scene.pause(RESPONSE_MS_MAX).then(() => null)]);
    node.note(() => `${what} -> ${JSON.stringify(result)}`);
    if (result === null) this.counts.failed++;
    return result;
  }

  #write(command: WriteCommand): Promise<WriteResult | null> {
    const what = JSON.stringify(command).slice(0, 120);
    return this.#call(this.#random.pick(this.#reachable), what, (store) => store.write(command));
  }

  async #register(subject: string): Promise<Version | null> {
    const text = `schema ${++this.#names} `.padEnd(this.#random.chance(0.05) ? LARGE_LENGTH : 0, '.');
    const content = {
      schema: text,
      schemaType: 'AVRO',
      references: [],
      metadata: null,
      ruleSet: null,
    } as const;
    const { highestId } = this.ledger;
    const result = await this.#write({
      kind: 'register',
      subject,
      content,
      id: null,
      version: null,
      isImport: false,
      basis: null,
    });
    if (result === null) return null;
    check(result.kind === 'registered', () => `a registration gives ${JSON.stringify(result)}`);
    const { id, version } = result;
    check(id > highestId, () => `no id is issued twice: ${id} is issued after ${highestId}`);
    this.ledger.saw(id, text, subject, version);
    this.counts.acknowledged++;
    return { id, version, text };
  }

  async #registerShared(): Promise<boolean> {
    return (await this.#register(`shared-${this.#random.below(2)}`)) !== null;
  }

  /** The only client of a subject knows each result in advance. It gives the subject up after an unknown outcome. */
  async #playSubject(): Promise<void> {
    const subject = `own-${++this.#names}`;
    const versions: Version[] = [];
    for (let count = this.#random.between(1, 3); count > 0; count--) {
      const added = await this.#register(subject);
      if (added === null) return;
      check(
        added.version === versions.push(added),
        () => `${subject} gets version ${added.version} after ${versions.length - 1}`,
      );
    }
    await this.#erase(subject, versions);
  }

  async #erase(subject: string, versions: readonly Version[]): Promise<void> {
    const deletes = async (version: number, isPermanent: boolean, expected: number): Promise<boolean> => {
      const result = await this.#write({ kind: 'delete-version', subject, version, isPermanent });
      if (result === null) return false;
      const isExpected = result.kind === 'deleted' && result.versions.join() === `${expected}`;
      check(
        isExpected,
        () =>
          `a write takes effect once: deleting version ${expected} of ${subject} gives ${JSON.stringify(result)}`,
      );
      return true;
    };
    for (const { id, text, version } of versions.toReversed()) {
      if (!(await deletes(-1, false, version))) return;
      this.ledger.willErase(text);
      if (!(await deletes(version, true, version))) return;
      this.ledger.erased(id);
      this.counts.erased++;
    }
  }

  async #read(node: SimulatedNode, isFirstStore = false): Promise<boolean> {
    const since = this.ledger.tick();
    const isRead = await this.#call(
      node,
      'catch up',
      async (store) => {
        await store.catchUp();
        this.ledger.checkCurrent(store.state, since, `node ${node.plan.nodeId}`);
        this.counts.reads++;
        return true;
      },
      isFirstStore,
    );
    return isRead === true;
  }

  /** As a look-up by id, which does not ask the leader. */
  #peek(): void {
    const store = storeOf(this.#random.pick(this.nodes));
    if (store !== null) this.ledger.observe(store.state);
  }

  #compact(): void {
    for (const { broker } of this.nodes)
      if (this.#random.chance(0.7))
        broker?.upkeep.compact(SCHEMAS_TOPIC_NAME, () => this.counts.compactions++);
  }

  #move(): void {
    const { nodes } = this;
    if (nodes.length <= 3 || this.scene.plan.faultEveryMs.wipe > 0) return;
    const first = this.#random.below(nodes.length);
    const replicas = [0, 1, 2].map((at) => nodes[(first + at) % nodes.length]!.plan.nodeId);
    const request = {
      partitions: [{ name: SCHEMAS_TOPIC_NAME, index: 0, replicas }],
      mayChangeFactor: true,
      timeoutMs: 1000,
    };
    this.#random.pick(nodes).broker?.services.metadata.reassign(request, () => this.counts.moves++);
  }
}

export async function runRegistry(seed: number, isTracing = false): Promise<SeedReport> {
  const run = new Run(seed, isTracing);
  const { scheduler } = run.scene.world;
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
      if (run.scene.phase === 'over') break;
      check(scheduler.step(), () => 'stuck: nothing more happens');
      for (const node of run.nodes) if (node.failure !== null) fail(node.failure);
      check(scheduler.eventCount < EVENTS_MAX, () => 'endless: too many events');
    }
  } catch (error) {
    fail(error);
  }
  // Node reports rejections without a handler only between turns of its own event loop.
  await new Promise((resolve) => setImmediate(resolve));
  process.off('unhandledRejection', fail);
  const faults = Object.values(run.storm.counts).reduce((sum, count) => sum + count, 0);
  const isBug = failure instanceof Error && !(failure instanceof Violation);
  return {
    traceHash: scheduler.traceHash,
    failure: failure === null ? null : isBug ? (failure as Error).stack! : String(failure),
    counts: { ...run.counts, faults },
    lines:
      failure !== null && isTracing ? [...run.scene.lines, ...describeReplicas(run.nodes)] : run.scene.lines,
  };
}
