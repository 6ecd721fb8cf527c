/** The steps of a run: each uses a control or a client, updates the model, and checks the brokers against it. */
import { ErrorCode, errorName } from '../../../protocol';
import { RECONNECT_MS } from '../../../src/test-controls/live/links';
import { ResponseError } from '../brokers/client';
import { LostError } from '../brokers/connection';
import type { Scene } from '../brokers/scene';
import { check } from '../violation';
import { GroupListener, Listener } from './listener';
import { ClassicMember, ConsumerMember, type Member, ShareMember, StreamsMember } from './members';
import { EMPTY, Model, type Topic } from './model';
import { IdempotentProducer, TransactionalProducer } from './producers';
import { Site } from './site';
import { PLAIN, TopicClient } from './topics';

const HOUR_MS = 3_600_000;
/** Longer than records, offsets, producers and transactional ids are kept. */
const MONTH_MS = 30 * 24 * HOUR_MS;
/** For one `advance`, on each broker. A month has half a million periodic checks. */
const TIMERS_MAX = 1_000;
/** How long a cluster may need after `advance` to commit what has become due. */
const REPLICATION_MS = 200;

export class Steps {
  readonly #scene: Scene;
  readonly #site: Site;
  readonly #model = new Model();
  readonly #admin: TopicClient;
  readonly #producers: readonly IdempotentProducer[];
  readonly #cashier: TransactionalProducer;
  readonly #members: readonly Member[];
  readonly #listeners: readonly Listener[];

  /** By name, each with its relative frequency. */
  readonly all: Readonly<Record<string, readonly [number, () => Promise<void>]>> = {
    send: [6, () => this.#send()],
    'new producer': [2, () => this.#pick(this.#producers).start()],
    'open transaction': [2, () => this.#cashier.send()],
    commit: [4, () => this.#commit()],
    'new transactional producer': [1, () => this.#cashier.start()],
    join: [6, () => this.#pick(this.#members).join()],
    snapshot: [3, () => this.#snapshot()],
    replace: [3, () => this.#replace()],
    'replace after a fault': [2, () => this.#replaceAfterFault()],
    'full disk': [1, () => this.#fillDisk()],
    freeze: [2, async () => this.#site.controls.freeze()],
    resume: [1, async () => this.#site.controls.resume()],
    advance: [2, () => this.#advance()],
    'advance beside a member': [2, () => this.#advanceBesideMember()],
    'replace while consumers lag': [2, () => this.#replaceWhileLagging()],
    'replace with a stopped node': [1, () => this.#replaceWithStoppedNode()],
  };

  constructor(scene: Scene) {
    const model = this.#model;
    this.#scene = scene;
    this.#site = new Site(scene, scene.world.random.chance(0.5));
    const hasApplication = scene.world.random.chance(0.7);
    this.#listeners = hasApplication
      ? [Listener, GroupListener].map((Type) => new Type(scene, Type.name, model))
      : [];
    this.#admin = new TopicClient(scene, 'admin', model);
    this.#producers = ['first', 'second'].map((name) => new IdempotentProducer(scene, name, model));
    this.#cashier = new TransactionalProducer(scene, 'cashier', model);
    this.#members = [ClassicMember, ConsumerMember, ShareMember, StreamsMember].map(
      (Type) => new Type(scene, Type.name, model),
    );
  }

  async start(): Promise<void> {
    await this.#site.start();
    await this.#createTopics();
    for (const listener of this.#listeners) await listener.start();
  }

  #pick<T>(choices: readonly T[]): T {
    return this.#scene.world.random.pick(choices);
  }

  async #createTopics(): Promise<void> {
    await this.#admin.create('orders');
    await this.#admin.create('payments');
  }

  async #verify(topic: Topic): Promise<void> {
    const found = await this.#admin.insist(() => this.#admin.read(topic));
    const expected = this.#model.contents[topic];
    check(String(found) === String(expected), () => `${topic} has [${found}] instead of [${expected}]`);
  }

  async #send(): Promise<void> {
    await this.#pick(this.#producers).send();
    for (const listener of this.#listeners) listener.expect(this.#model.contents.orders.at(-1)!);
    await this.#verify('orders');
    await this.#verifyListeners();
  }

  async #verifyListeners(): Promise<void> {
    await Promise.all(this.#listeners.map((listener) => listener.verify(!this.#site.hasLiveClients)));
  }

  /** The log grows past their positions before they fetch again. */
  async #replaceWhileLagging(): Promise<void> {
    await this.#verifyListeners();
    for (const listener of this.#listeners) listener.isPaused = true;
    for (let count = this.#pick([0, 2, 3]); count > 0; count--) await this.#send();
    await this.#replace();
    for (let count = this.#pick([1, 4]); count > 0; count--) await this.#send();
    for (const listener of this.#listeners) listener.isPaused = false;
    await this.#verifyListeners();
  }

  async #replaceWithStoppedNode(): Promise<void> {
    await this.#site.controls.stopNode(this.#pick(this.#scene.plan.nodes).nodeId);
    await this.#replace();
  }

  async #advanceBesideMember(): Promise<void> {
    const [member, isKilled] = [this.#pick(this.#members), this.#pick([false, false, true])];
    await member.join();
    if (isKilled) {
      member.close();
      await this.#scene.pause(RECONNECT_MS);
    }
    await this.#advance(this.#pick([HOUR_MS, MONTH_MS]));
    const isKept = this.#site.hasLiveClients && !isKilled;
    check(
      (await member.isMember()) === isKept,
      () => `${member.name} has ${isKept ? 'lost' : 'kept'} its session`,
    );
  }

  async #commit(): Promise<void> {
    await this.#cashier.commit();
    await this.#verify('payments');
  }

  async #snapshot(): Promise<void> {
    const name = this.#pick(['a', 'b']);
    await this.#site.controls.snapshot(name);
    this.#model.snapshots.set(name, this.#model.contents);
  }

  /** A reset, or a restore of any snapshot. */
  async #replace(): Promise<void> {
    const { controls } = this.#site;
    const names = [...this.#model.snapshots.keys()];
    const name =
      this.#site.hasLiveClients && this.#pick([true, false]) ? null : this.#pick([null, ...names, ...names]);
    this.#scene.note(() => (name === null ? 'reset' : `restore ${name}`));
    await (name === null ? controls.reset() : controls.restore(name));
    controls.removeFault();
    for (const listener of this.#listeners) listener.forget();
    if (name === null && this.#site.hasLiveClients) this.#model.contents = EMPTY;
    else this.#model.replaced(name === null ? EMPTY : this.#model.snapshots.get(name)!);
    this.#cashier.interrupt();
    if (name === null) {
      await this.#createTopics();
      await this.#verify('payments');
    }
    await this.#verify('orders');
  }

  async #replaceAfterFault(): Promise<void> {
    const { nodes } = this.#scene.plan;
    const where = this.#pick([{}, { node: this.#pick(nodes).nodeId }]);
    const rule = this.#pick<object>([
      { disk: 'failing', ...where },
      { disk: 'full', ...where },
      { disk: 'slow', delay: '1h', ...where },
      { api: 'Produce', silence: true },
      ...(nodes.length > 1 ? [{ link: [1, 2], silence: true }] : []),
    ]);
    this.#scene.note(() => `fault ${JSON.stringify(rule)}`);
    this.#site.controls.fault(rule);
    await this.#trySend();
    await this.#replace();
  }

  async #fillDisk(): Promise<void> {
    const id = this.#site.controls.fault({ disk: 'full' });
    const errorCode = await this.#trySend();
    check(errorCode !== ErrorCode.NONE, () => 'a full disk acknowledged a record');
    this.#scene.note(
      () => `the full disk gives ${errorCode === null ? 'no response' : errorName(errorCode)}`,
    );
    this.#site.controls.removeFault(id);
    await this.#send();
  }

  /** The error code; null without a response to Produce. */
  async #trySend(): Promise<number | null> {
    try {
      return await this.#admin.produce('orders', 'during a fault', PLAIN);
    } catch (error) {
      if (error instanceof LostError || error instanceof ResponseError) return null;
      throw error;
    }
  }

  async #advance(durationMs = this.#pick([1, HOUR_MS, MONTH_MS, 12 * MONTH_MS])): Promise<void> {
    const site = this.#site;
    let leftCount = TIMERS_MAX * site.brokers.length;
    site.onTimer = () => check(leftCount-- > 0, () => `advance by ${durationMs} ms runs too many timers`);
    await site.controls.advance(durationMs);
    site.onTimer = () => {};
    if (durationMs >= HOUR_MS) this.#cashier.interrupt();
    if (site.brokers.length > 1) await this.#scene.pause(REPLICATION_MS);
    if (durationMs >= MONTH_MS) {
      this.#model.contents = EMPTY;
      this.#cashier.expire();
    }
    await this.#verify('orders');
    // An evicted consumer, or one whose records have expired, chooses a new position.
    await Promise.all(this.#listeners.map((listener) => listener.resume()));
    // Every transaction has timed out.
    if (durationMs >= HOUR_MS) await this.#verify('payments');
  }
}
