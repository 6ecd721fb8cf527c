/** The commands and procedures of the manual, on the production code, and when a cluster counts as healthy. */
import { applyRecovery } from '../../../src/data-dir/recovery-steps';
import { surveyRecovery } from '../../../src/data-dir/recovery-survey';
import { listStrays, planRestoration, restoreStrays } from '../../../src/data-dir/strays';
import { METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../../../src/metadata/topic-names';
import { isSettled } from '../../../src/metadata/transitions';
import type { Metadata, TopicImage } from '../../../src/metadata/types';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { check } from '../violation';
import { inspect, type Records } from './records';
import type { Server, Site } from './site';

const timeoutMs = 1_000;
const SETTLE_MS_MAX = 15_000;
const LATE_START_MS = 2_000;

export class Remedies {
  readonly #site: Site;
  readonly #records: Records;
  #topicCount = 0;

  constructor(site: Site, records: Records) {
    this.#site = site;
    this.#records = records;
  }

  /** Of the first broker that serves. */
  get metadata(): Metadata | null {
    return this.#site.servers.find(({ broker }) => broker !== null)?.broker?.services.metadata ?? null;
  }

  get topics(): readonly TopicImage[] {
    return [...(this.metadata?.image.topicsByName.values() ?? [])];
  }

  /** Resolves to null if no broker serves, or none responds. */
  request<T>(send: (metadata: Metadata, done: (result: T) => void) => void): Promise<T | null> {
    const { metadata } = this;
    if (metadata === null) return Promise.resolve(null);
    const late = this.#site.pause(2 * timeoutMs).then(() => null);
    return Promise.race([new Promise<T>((resolve) => send(metadata, resolve)), late]);
  }

  async createTopic(
    replicas: readonly Server[],
    settings: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const name = `t${++this.#topicCount}`;
    const assignments = [{ partitionIndex: 0, brokerIds: replicas.map(({ nodeId }) => nodeId) }];
    const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
    this.#site.note(`creates ${name} on ${assignments[0]!.brokerIds}`);
    await this.request((metadata, done) =>
      metadata.createTopics({ topics, validateOnly: false, isAutomatic: false, timeoutMs }, done),
    );
    return name;
  }

  /** Does not wait for the end of the move. */
  async move({ name }: TopicImage, target: readonly Server[]): Promise<void> {
    const partitions = [{ name, index: 0, replicas: target.map(({ nodeId }) => nodeId) }];
    this.#site.note(`moves ${name} to ${partitions[0]!.replicas}`);
    await this.request((metadata, done) =>
      metadata.reassign({ partitions, mayChangeFactor: true, timeoutMs }, done),
    );
  }

  async appointVoters(wanted: readonly number[]): Promise<void> {
    const isDone = await this.#site.until(async () => {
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

  /** Why the cluster is not healthy; null if all nodes serve, and all replicas have what their leaders have committed. */
  get ailment(): string | null {
    const { servers } = this.#site;
    const down = servers.find(({ broker }) => broker === null);
    if (down !== undefined)
      return `node ${down.nodeId} does not serve: ${down.startError?.message ?? down.lines.at(-1)}`;
    const { image, voterIds } = this.metadata!;
    const replicasOf = (topicId: string, nodeIds: readonly number[]) =>
      nodeIds.map(
        (id) => servers[id - 1]!.broker!.services.partitions.get(topicId, 0) as PartitionReplica | undefined,
      );
    const all = servers.map(({ nodeId }) => nodeId);
    const ofMetadata = groupAilment(replicasOf(METADATA_TOPIC_ID, all), voterIds);
    if (ofMetadata !== null) return `the metadata log ${ofMetadata}`;
    for (const { id, name, partitions } of image.topicsById.values()) {
      const { replicas } = partitions[0]!;
      const ailment = isSettled(partitions[0]!)
        ? groupAilment(replicasOf(id, replicas), replicas)
        : 'is not settled';
      if (ailment !== null) return `${name} ${ailment}: ${JSON.stringify(partitions[0])}`;
    }
    return null;
  }

  /** Waits for a healthy cluster, and meanwhile gives up the partitions that no disk has. */
  async heals(withinMs: number): Promise<boolean> {
    return this.#site.until(async () => {
      if (this.ailment === null && (await this.#records.write()).size === this.topics.length) return true;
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
    check(isHealthy, () => `progress: after ${after}, ${this.ailment ?? 'a topic takes no writes'}`);
    await this.#records.audit();
  }

  /** "A lost majority" of the manual. `late`: a survivor that starts well after the others. */
  async recover(lost: readonly Server[], late: Server | null = null): Promise<void> {
    const site = this.#site;
    const survivors = site.servers.filter((server) => !lost.includes(server));
    await site.stopAll();
    await this.#records.destroying(() => {
      for (const server of lost) server.replaceDisk();
    });
    site.count('recoveries');
    const lostIds = lost.map(({ nodeId }) => nodeId);
    const preferred = await choosePreferred(survivors, lostIds);
    for (const server of survivors) {
      await this.#offline(server, async () => {
        const { host } = server.machine;
        const steps = await survey(server, lostIds, preferred);
        server.note(`recovers: ${steps.map(({ outcome, name }) => `${name} ${outcome}`).join(', ')}`);
        await applyRecovery(host, steps, lostIds);
      });
    }
    await site.startInAnyOrder(survivors.filter((server) => server !== late));
    if (late !== null) await site.pause(LATE_START_MS);
    late?.start();
    const founders = site.plan.layout.staticVoters ?? [];
    if (founders.length > 1 && founders.every((nodeId) => lostIds.includes(nodeId))) {
      const first = site.servers[founders[0]! - 1]!;
      first.start();
      const hasJoined = await site.until(() => first.cluster !== null, SETTLE_MS_MAX);
      check(hasJoined, () => `progress: node ${first.nodeId} does not join the survivors`);
    }
    await site.startInAnyOrder(lost);
  }

  /** "Stray logs" of the manual, for one log of each broker. */
  async restoreStrays(): Promise<void> {
    for (const server of this.#site.brokers) {
      if ([...server.broker!.services.counters.strayLogs].length === 0) continue;
      this.#records.isPaused = true;
      await this.#site.pause(timeoutMs);
      const topicName = await this.createTopic([server]);
      await server.stop();
      this.#records.isPaused = false;
      let chosen: string | undefined;
      await this.#offline(server, async () => {
        const { host } = server.machine;
        const opened = { directory: 'data', inspection: (await inspect(host.disk))! };
        chosen ??= listStrays(opened).find(({ topic }) => topic !== METADATA_TOPIC_NAME)?.id;
        const strays = listStrays(opened).filter(({ id }) => id === chosen);
        server.note(`restores ${chosen} into ${topicName}`);
        await restoreStrays(host, await planRestoration(opened, strays, { topicName }));
      });
      this.#site.count('restorations');
      server.start();
      await this.settle('a restoration');
    }
  }

  /** Runs a command on a stopped node. It is often interrupted, and then given again. */
  async #offline(server: Server, command: () => Promise<void>): Promise<void> {
    const { random } = this.#site.world;
    for (let isDone = false; !isDone; ) {
      const interrupt = random.chance(0.4)
        ? [this.#site.pause(random.exponential(20)).then(() => false)]
        : [];
      isDone = await Promise.race([command().then(() => true), ...interrupt]);
      server.kill(random.pick(['power', 'process'] as const));
      if (isDone) return;
      server.note('its command is interrupted');
      this.#site.count('interruptions');
    }
  }
}

async function survey({ machine }: Server, lost: readonly number[], preferred: readonly number[]) {
  return surveyRecovery({ directory: 'data', inspection: (await inspect(machine.disk))! }, lost, preferred);
}

/** The operator compares the lists of the survivors, and passes `--prefer` unless each log continues from one copy. */
async function choosePreferred(
  survivors: readonly Server[],
  lost: readonly number[],
): Promise<readonly number[]> {
  for (const preferred of [[], ...survivors.map(({ nodeId }) => [nodeId])]) {
    const steps = (await Promise.all(survivors.map((server) => survey(server, lost, preferred)))).flat();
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

function groupAilment(
  replicas: readonly (PartitionReplica | undefined)[],
  voterIds: readonly number[],
): string | null {
  const nodes = replicas.map((replica) => replica?.membership?.node ?? null);
  const leader = nodes.find((node) => node?.role === 'leader' && node.isTermCommitted);
  if (leader == null) return 'has no leader';
  const { outgoing, voters } = leader.membership!;
  const isVoter = (nodeId: number): boolean =>
    voters.some(
      (id) => id.nodeId === nodeId && nodes.some((node) => node?.state.self.incarnation === id.incarnation),
    );
  if (outgoing.length > 0 || voters.length !== voterIds.length || !voterIds.every(isVoter))
    return 'has other voters';
  const isBehind = nodes.some((node) => node?.term !== leader.term || node.durableIndex < leader.commitIndex);
  return isBehind ? 'has a replica that is behind' : null;
}
