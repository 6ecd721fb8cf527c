/**
 * One seed: brokers made by `startBroker` on simulated machines, clients that speak the protocol, a storm of
 * faults, then calm. In calm every open operation must end within a bound, and all guarantees are checked.
 */

import type { MemoryLimitKey } from '../../../src/config/memory-limits';
import { createWorld } from '../host';
import { check, Violation } from '../violation';
import { Administrator } from './administrator';
import { disagreement, producerDisagreement } from './agreement';
import { CHANGING_SEED_MIN, drawChangingPlan } from './changing-plan';
import type { SimulatedClient } from './client';
import { ConsumerMember } from './consumer-member';
import { Copier } from './copier';
import { describeReplicas, InsideCheck } from './inside';
import { Ledger } from './ledger';
import { Member } from './member';
import { Mover } from './mover';
import { SimulatedNode, type WrapHost } from './node';
import { drawPlan, type Plan } from './plan';
import type { Share } from './positions';
import { ShortLivedProducer } from './pressure';
import { IdempotentProducer, PlainProducer } from './producer';
import { Reader } from './reader';
import { compareReplicas } from './replicas';
import { Scene } from './scene';
import { ShareGroup } from './share-group';
import { ShareMember } from './share-member';
import { type FaultCounts, Storm } from './storm';
import { StreamsMember } from './streams-member';
import { Tenures } from './tenures';
import { TransactionalWriter } from './transactional';

export interface RunOptions {
  readonly seed: number;
  readonly isTracing?: boolean;
  /** Replaces parts of the drawn plan, to make a failing run smaller. */
  readonly plan?: Partial<Plan>;
  readonly wrapHost?: WrapHost;
  /** Runs when the clients of the storm have finished, before the final checks. */
  readonly afterStorm?: (scene: Scene, nodes: readonly SimulatedNode[]) => Promise<void>;
}

export interface RunCounts extends FaultCounts {
  /** Sum of delivered messages, completed I/O, client operations and faults. */
  readonly events: number;
  readonly messages: number;
  readonly completions: number;
  readonly operations: number;
  /** Records. */
  readonly acknowledged: number;
  readonly transactions: number;
  readonly deliveries: number;
  readonly starts: number;
  readonly elections: number;
  readonly expiredProducers: number;
  readonly expiredIds: number;
  readonly simulatedMs: number;
}

export interface RunReport {
  readonly plan: Plan;
  readonly counts: RunCounts;
  readonly traceHash: string;
  readonly failure: string | null;
  readonly lines: readonly string[];
}

/** Every open operation must end within this time of calm. */
const CALM_MS_MAX = 30_000;
/** Events between two checks of the replicas' state; a leadership lasts longer. */
const LOOK_EVERY = 32;
const EVENTS_MAX = 3_000_000;
const AGREEMENT_LOOK_MS = 20;

/** Ends when the callbacks of all settled promises have run, as Node does between two of its own events. */
function promisesFollowed(): Promise<void> {
  return new Promise((over) => process.nextTick(over));
}

/** Lets Node report promises that failed without a handler, which it does not do during a run. */
function strayPromisesTold(): Promise<void> {
  return new Promise((over) => setImmediate(over));
}

class Run {
  readonly scene: Scene;
  readonly nodes: readonly SimulatedNode[];
  readonly storm: Storm;
  readonly inside = new InsideCheck();
  readonly #shareGroups: readonly ShareGroup[];
  readonly #afterStorm: RunOptions['afterStorm'];
  #failure: unknown = null;
  #isDone = false;

  constructor({ seed, isTracing = false, plan: changes, afterStorm, wrapHost }: RunOptions) {
    this.#afterStorm = afterStorm;
    const world = createWorld(seed);
    world.scheduler.tracesBytes = true;
    // A plan with nodes of its own is complete: moves drawn for other nodes would not fit it.
    const draw = seed < CHANGING_SEED_MIN || changes?.nodes !== undefined ? drawPlan : drawChangingPlan;
    const plan = { ...draw(seed, world.random.split()), ...changes };
    this.scene = new Scene(world, plan, new Ledger(), isTracing);
    this.nodes = plan.nodes.map((node) => new SimulatedNode(this.scene, node, wrapHost));
    this.storm = new Storm(this.scene, this.nodes);
    this.#shareGroups = plan.shareGroups.map(
      (group, at) => new ShareGroup(this.scene, this.nodes, `queue-${at + 1}`, group),
    );
  }

  /** Runs events until the plan is done or a check fails; returns the failure. */
  async drive(): Promise<string | null> {
    const note = (error: unknown): void => {
      this.#failure ??= error;
    };
    process.on('unhandledRejection', note);
    this.#play().then(() => {
      this.#isDone = true;
    }, note);
    const { scheduler } = this.scene.world;
    try {
      await promisesFollowed();
      while (!this.#isDone && this.#failure === null) {
        check(scheduler.step(), () => 'stuck: nothing more happens');
        await promisesFollowed();
        for (const { failure } of this.nodes) if (failure !== null) note(failure);
        if (scheduler.eventCount % LOOK_EVERY === 0) this.inside.look(this.nodes);
        check(scheduler.eventCount < EVENTS_MAX, () => 'endless: too many events');
      }
    } catch (error) {
      note(error);
    }
    await strayPromisesTold();
    process.off('unhandledRejection', note);
    const failure = this.#failure;
    if (failure === null) return null;
    for (const line of describeReplicas(this.nodes)) this.scene.note(() => line);
    if (failure instanceof Violation || !(failure instanceof Error)) return String(failure);
    return failure.stack ?? failure.message;
  }

  async #play(): Promise<void> {
    const { scene, nodes, storm } = this;
    const { plan } = scene;
    for (const node of nodes) node.start();
    const founder = new Administrator(scene, 'founder');
    // Before the topics, so that a broker that knows those knows the settings.
    for (const group of this.#shareGroups) await new ShareMember(group, 'founder').configure();
    for (const { deadLetters } of this.#shareGroups)
      if (deadLetters !== null) await founder.create(deadLetters.topic);
    for (const topic of plan.topics) await founder.create(topic);
    const busy = new Set<string>();
    const players = this.#players().map(async ([name, play]) => {
      busy.add(name);
      await play();
      busy.delete(name);
    });
    const faults = storm.play();
    await scene.pause(plan.stormMs);
    scene.note(() => 'calm');
    scene.phase = 'calm';
    storm.calm();
    const began = Promise.all([faults, ...players]);
    await this.#within(began, () => `what ${[...busy].join(', ')} began ends`);
    await this.#afterStorm?.(scene, nodes);
    if (plan.movedFactors !== undefined)
      await this.#within(this.#agreed(), () => `all moves end: ${disagreement(nodes)}`);
    const auditor = new Reader(scene, 'auditor');
    const names = [...plan.topics.map(({ name }) => name), ...plan.fleetingNames];
    for (const name of names) await this.#within(auditor.readAll(name), () => `${name} is read`);
    for (const group of this.#shareGroups) {
      const drained = new ShareMember(group, `${group.groupId}.last`).drain();
      await this.#within(drained, () => `${group.groupId} gets ${group.firstOwed()}`);
    }
    for (const { nodeId } of plan.nodes) {
      for (const { name } of plan.topics)
        await this.#within(auditor.findLeaders(name, nodeId), () => `node ${nodeId} knows who leads ${name}`);
    }
    await this.#within(this.#agreed(), () => `all brokers have the same metadata: ${disagreement(nodes)}`);
    const difference = plan.fullNodeIds === undefined ? null : producerDisagreement(nodes);
    check(difference === null, () => `agreement: ${difference}`);
    await compareReplicas(
      nodes.map(({ broker }) => broker!),
      (durationMs) => scene.pause(durationMs),
    );
    scene.ledger.close();
    scene.transactions.close();
    scene.phase = 'over';
  }

  async #agreed(): Promise<void> {
    while (disagreement(this.nodes) !== null) await this.scene.pause(AGREEMENT_LOOK_MS);
  }

  #players(): (readonly [name: string, play: () => Promise<void>])[] {
    const { scene } = this;
    const { plan } = scene;
    const players: (readonly [name: string, play: () => Promise<void>])[] = [];
    const add = (count: number, create: (number: number) => SimulatedClient & { play(): Promise<void> }) => {
      for (let number = 1; number <= count; number++) {
        const player = create(number);
        players.push([player.name, () => player.play()]);
      }
    };
    add(plan.idempotentProducers, (number) => new IdempotentProducer(scene, `sure-${number}`));
    add(plan.plainProducers, (number) => new PlainProducer(scene, `plain-${number}`));
    plan.transactionalProducers.forEach((count, at) => {
      const name = `exact-${at + 1}`;
      add(count, (number) => new TransactionalWriter(scene, `${name}.${number}`, name));
    });
    add(plan.readers, (number) => new Reader(scene, `reader-${number}`));
    plan.groups.forEach((size, at) => {
      const assignments = new Set<string>();
      const groupId = `group-${at + 1}`;
      add(size, (number) => new Member(scene, `member-${at + 1}.${number}`, groupId, assignments));
    });
    plan.copiers.forEach((size, at) => {
      const assignments = new Set<string>();
      const groupId = `copies-${at + 1}`;
      add(size, (number) => new Copier(scene, `copier-${at + 1}.${number}`, groupId, assignments));
    });
    plan.consumerGroups.forEach((size, at) => {
      const tenures = new Tenures<Share>();
      const groupId = `assigned-${at + 1}`;
      add(size, (number) => new ConsumerMember(scene, `assigned-${at + 1}.${number}`, groupId, tenures));
    });
    plan.applications.forEach((size, at) => {
      const tenures = new Tenures<number>();
      const groupId = `application-${at + 1}`;
      add(size, (number) => new StreamsMember(scene, `instance-${at + 1}.${number}`, groupId, tenures));
    });
    for (const group of this.#shareGroups)
      add(group.plan.members, (number) => new ShareMember(group, `${group.groupId}.${number}`));
    for (const name of plan.fleetingNames) {
      const administrator = new Administrator(scene, `admin-${name}`);
      players.push([administrator.name, () => administrator.playTopic(name)]);
    }
    const keeper = new Administrator(scene, 'keeper');
    players.push([keeper.name, () => keeper.playRecords()]);
    for (const name of plan.hastyNames) {
      const administrator = new Administrator(scene, `hasty-${name}`);
      players.push([administrator.name, () => administrator.playHastily(name)]);
    }
    if (plan.movedFactors !== undefined) add(1, () => new Mover(scene, 'mover'));
    if (plan.fullNodeIds !== undefined) add(8, (number) => new ShortLivedProducer(scene, `brief-${number}`));
    return players;
  }

  async #within(promise: Promise<unknown>, what: () => string): Promise<void> {
    let isOver = false;
    const late = this.scene.pause(CALM_MS_MAX).then(() => {
      check(isOver, () => `progress: not within ${CALM_MS_MAX} ms of calm: ${what()}`);
    });
    await Promise.race([promise, late]);
    isOver = true;
  }
}

export async function runBrokers(options: RunOptions): Promise<RunReport> {
  const run = new Run(options);
  const failure = await run.drive();
  const { scene, nodes, storm } = run;
  const { scheduler } = scene.world;
  const operations = scene.operations;
  const messages = scene.world.network.deliveries;
  const completions = nodes.reduce((sum, node) => sum + node.machine.disk.statistics.completions, 0);
  const faults = Object.values(storm.counts).reduce((sum, count) => sum + count, 0);
  const expiredCount = (key: MemoryLimitKey): number =>
    nodes
      .flatMap((node) => node.fullBudgets)
      .reduce((sum, budget) => sum + budget.table(key).expiredEarlyCount, 0);
  return {
    plan: scene.plan,
    counts: {
      ...storm.counts,
      events: messages + completions + operations + faults,
      messages,
      completions,
      operations,
      acknowledged: scene.ledger.acknowledged,
      transactions: scene.transactions.committed,
      deliveries: scene.deliveries,
      starts: nodes.reduce((sum, node) => sum + node.starts, 0),
      elections: run.inside.elections,
      expiredProducers: expiredCount('max.producer.memory.bytes'),
      expiredIds: expiredCount('max.transaction.memory.bytes'),
      simulatedMs: Math.round(scheduler.nowMs),
    },
    traceHash: scheduler.traceHash,
    failure,
    lines: scene.lines,
  };
}
