/** Decides what `reset`, `restore` and `advance` do to clients that keep running, and what the test is told. */
import { partitionKey, partitionName } from '../client/admin/offsets';
import type { RequestContext } from '../handlers/common/handler';
import type { MemberName } from '../host/host';
import { isRunning } from './common/control-client';
import { TestControlError } from './common/errors';
import type { Faults } from './faults';
import { listed, type ObservePositions, partitionsOf } from './group-progress';
import { Key } from './live/api-keys';
import { Clearing } from './live/clear';
import type { LateStarts } from './live/late-starts';
import { RECONNECT_MS } from './live/links';
import { clientsOf, type LiveGroup, type SeenMember } from './live/members';
import { Operations } from './live/operations';
import { Rewind } from './live/rewind';
import { ClientWatch } from './live/watch';
import type { TestWorld } from './storage';

const OPTION = '--live-clients (liveClients in Node and Java, live_clients in Python)';
const CLIENTS_SHOWN = 5;
/** A member that seeks and then pauses never shows its position, so that ends a wait with a warning, and never fails it. */
const POSITION_MS_MIN = 10_000;

export interface RunningClientsOptions {
  /** The option `--live-clients`. */
  readonly isLive: boolean;
  readonly faults: Faults;
  /** Monotonic. */
  nowMs(): number;
  world(): TestWorld;
  /** For what happens between commands. */
  warn(message: string): void;
}

export class RunningClients {
  readonly watch: ClientWatch;
  readonly #operations = new Operations(() => this.options.world().brokers);
  /** null without the option. */
  #clearing: Clearing | null = null;
  /** Where the last `advance` ended or will end, in elapsed broker time, and when it began, in real time. */
  #jump: { readonly untilMs: number; readonly atMs: number } | null = null;
  readonly #evicted = new Set<string>();
  /** The commands that have warned about running consumers, and the producers that a warning has named. */
  readonly #advised = new Set<string>();

  constructor(private readonly options: RunningClientsOptions) {
    this.watch = new ClientWatch(this.#operations, options.nowMs, options.isLive, options.warn);
  }

  /** Call once the brokers are ready. */
  serve(): void {
    this.watch.setup.serve();
    if (this.options.isLive)
      this.#clearing = new Clearing(this.watch, this.#operations, this.options.world().seeds ?? null);
  }

  /** See `Host`. */
  readonly clearedOffset = (topicId: string, partition: number): number =>
    this.#clearing?.offsets.get(topicId)?.[partition] ?? 0;

  /** Whether the clock has been advanced, and running clients must not suffer from that. */
  get isSparing(): boolean {
    return this.options.isLive && this.#jump !== null;
  }

  /** See `BrokerTime`. */
  readonly sparedUntilMs = (name: MemberName, timeoutMs: number): number => {
    const member = this.#jump === null ? undefined : this.watch.members.find(name);
    if (member === undefined || this.#isCutOff(name.groupId, member)) return 0;
    const { atMs, untilMs } = this.#jump!;
    const leftMs = timeoutMs - Math.max(0, atMs - member.lastSeenMs);
    if (leftMs <= 0) return 0;
    if (this.options.isLive) return untilMs + leftMs;
    this.#evicted.add(member.link.client);
    // With the newer protocols, Kafka's errors are fatal for a member that is just fetching its offsets.
    if (member.heartbeatKey !== Key.heartbeat) member.link.connection.wasEvictedByTest = true;
    return 0;
  };

  /** A test that blocks the heartbeats of a member wants its session to end. */
  #isCutOff(groupId: string, { heartbeatKey, link }: SeenMember): boolean {
    return this.options.faults.blocks({
      apiKey: heartbeatKey,
      clientId: link.connection.activity?.clientId ?? null,
      connection: link.connection.id,
      node: link.nodeId,
      info: () => ({ topics: new Map(), groups: new Set([groupId]), transactions: new Set() }),
    });
  }

  faultHit(context: RequestContext, closesConnection: boolean): void {
    this.watch.members.disturbed();
    if (closesConnection) this.watch.links.of(context).interrupt(this.options.nowMs() + RECONNECT_MS);
  }

  nodeStops(nodeId: number): void {
    this.watch.members.survey(this.#operations.brokers());
    this.watch.members.disturbed();
    this.watch.links.nodeStops(nodeId);
  }

  /** Some clients give up their partitions without a commit when they cannot reach their coordinator. */
  stopWarnings(): readonly string[] {
    return this.options.isLive
      ? this.#advise('stop-node', 'disconnected', clientsOf(this.watch.members.live()))
      : [];
  }

  nodeStarted(nodeId: number): void {
    this.watch.members.disturbed();
    this.watch.links.nodeStarted(nodeId);
  }

  /** Returns warnings, as do `rewind` and `clear`. */
  async advance(untilMs: number, moveClock: () => Promise<void>): Promise<readonly string[]> {
    this.watch.members.survey(this.#operations.brokers());
    this.#jump = { untilMs, atMs: this.options.nowMs() };
    this.#evicted.clear();
    await moveClock();
    if (!this.options.isLive) this.#jump = null;
    return this.#advise('advance', 'ended the sessions of', [...this.#evicted]);
  }

  /** @param withoutFaults  Runs a step on nodes that the faults of the last test do not hinder. */
  async beginSetup(
    name: string,
    isAfterFailure: boolean,
    withoutFaults: (step: () => Promise<void>) => Promise<void>,
  ): Promise<void> {
    const { consumers, setup } = this.watch;
    if (isAfterFailure) consumers.noteFailure();
    setup.begin(name);
    const clearing = this.#clearing;
    // A node that a test has stopped stays so until the reset, which then deletes the topics.
    if (name === '' || clearing === null || !this.options.world().brokers.every(isRunning)) return;
    const released = clearing.released();
    if (released.length > 0)
      await withoutFaults(() => clearing.deleteTopics(released)).catch((error: Error) =>
        this.options.warn(error.message),
      );
  }

  /** Call before `rewind` or `clear`. Returns the groups whose work may still reach the next test. */
  beforeReset(hasFailed: boolean): readonly LiveGroup[] {
    const { consumers, members, setup } = this.watch;
    // Without the option nothing says that an application is running, so only a marked setup declares topics.
    if (setup.isOpen) setup.endAtReset(this.#clearing?.declarations() ?? (() => null));
    setup.beforeReset(hasFailed);
    consumers.beforeReset(hasFailed);
    const { isLive } = this.options;
    const all = members.survey(this.#operations.brokers());
    // With the option, or after a failure, the application may also be one that a test has started.
    const ofApplication = all.filter(({ groupId }) =>
      isLive || hasFailed ? !consumers.isOfTests(groupId) : consumers.hasApplication(groupId),
    );
    return ofApplication.length === 0 && isLive && hasFailed ? all : ofApplication;
  }

  afterReset(): void {
    const { watch } = this;
    watch.setup.afterReset();
    watch.consumers.afterReset();
    // The next test may create a kept topic again, with other settings.
    if (watch.setup.isExplicit) watch.originals = new Map();
  }

  /** For one wait, which begins now. */
  positionsObserver(timeoutMs: number): ObservePositions {
    const [operations, { members, positions }] = [this.#operations, this.watch];
    const [startMs, limitMs] = [this.options.nowMs(), Math.max(POSITION_MS_MIN, timeoutMs / 3)];
    return (found, matters) => {
      if (!operations.hasWholeCluster) return { holds: true, state: '; its positions are unknown' };
      const group = members.survey(operations.brokers()).find(({ groupId }) => groupId === found.group);
      const assigned = new Set(partitionsOf(found).map(partitionKey));
      const subscribed = group === undefined ? partitionsOf(found) : operations.partitionsOf(group.topics);
      const unassigned = subscribed.filter((one) => !assigned.has(partitionKey(one)));
      const missing = group === undefined ? subscribed : [...unassigned, ...positions.missing(group, true)];
      const names = [...new Set(missing.filter(matters).map(partitionName))];
      if (names.length === 0) return { holds: true, state: '' };
      const lack = `no member has begun to read ${listed(names, ', ')}`;
      const endMs = Math.min(Math.max(startMs, group?.assignedMs ?? 0) + limitMs, startMs + timeoutMs);
      const isOver = this.options.nowMs() >= endMs;
      if (isOver)
        this.options.warn(
          `Group ${found.group} may skip the next records: ${lack}. A consumer chooses its position only while it is polled`,
        );
      return { holds: isOver, state: `; ${lack}` };
    };
  }

  /** What the controls know about the consumers of a group, of a topic, or about all. */
  explain(only: Parameters<LateStarts['explain']>[0]): readonly string[] {
    const { consumers, lateStarts } = this.watch;
    return [...lateStarts.explain(only), ...(only.topic === undefined ? consumers.explain(only.group) : [])];
  }

  /** @param restart  Restarts the brokers on other data, and calls `stopped` in between. */
  async rewind(
    command: 'reset' | 'restore',
    restart: (stopped: () => void) => Promise<void>,
  ): Promise<readonly string[]> {
    const { watch } = this;
    await watch.consumers.beforeStop();
    const rewind = new Rewind(watch, this.#operations);
    // A reset that restarts the brokers keeps only the topics of running consumers.
    if (command === 'reset')
      watch.setup.withdraw((name) => !rewind.topics.some((topic) => topic.name === name));
    const risks = this.#producerRisks();
    this.#jump = null;
    this.#clearing?.forget();
    watch.links.nodeStops();
    try {
      await restart(() => {
        if (rewind.topics.length > 0) watch.holdRequests();
      });
      await rewind.prepare();
    } finally {
      watch.consumers.afterStop();
      watch.links.nodeStarted();
      watch.releaseRequests();
    }
    if (this.options.isLive) await rewind.awaitMembers();
    await Promise.all([rewind.awaitConsumers(), watch.consumers.awaitLeftOvers()]);
    const advice =
      command === 'reset' ? this.#advise(command, 'restarted the broker under', rewind.clients()) : [];
    return [...advice, ...risks, ...rewind.warnings];
  }

  #producerRisks(): readonly string[] {
    const unsafe = this.watch.links
      .live()
      .filter(({ isOpen, isUnacknowledged }) => isOpen && isUnacknowledged);
    const fresh = new Set(unsafe.map(({ client }) => client)).difference(this.#advised);
    for (const client of fresh) this.#advised.add(client);
    return Array.from(
      fresh,
      (client) =>
        `Producer ${client} may lose its next records: with acks=0, it can write to the closed connection without an error`,
    );
  }

  /** @param recover  Removes the faults and starts all nodes. */
  async clear(recover: () => Promise<void>): Promise<readonly string[]> {
    const operations = this.#operations;
    if (!operations.hasWholeCluster)
      throw new TestControlError('reset: --live-clients needs all brokers of the cluster in one process');
    await recover();
    const warnings = await this.#clearing!.run();
    // A disk that was full takes records again only after the store's next check.
    const problems = () => operations.brokers().flatMap(({ services }) => services.diskProblem() ?? []);
    if (await operations.until(() => problems().length === 0)) return warnings;
    throw new TestControlError(`reset: ${problems()[0]}`);
  }

  #advise(command: string, effect: string, clients: readonly string[]): readonly string[] {
    if (clients.length === 0 || this.#advised.has(command)) return [];
    this.#advised.add(command);
    const advice = this.options.isLive ? '' : `. If the application stays connected, use ${OPTION}`;
    const more = clients.length > CLIENTS_SHOWN ? ` and ${clients.length - CLIENTS_SHOWN} more` : '';
    return [
      `${command} ${effect} running consumers (${clients.slice(0, CLIENTS_SHOWN).join(', ')}${more}), which need time to recover and may get records twice${advice}`,
    ];
  }
}
