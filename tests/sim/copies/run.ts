/**
 * One seed: a random sequence of writes and of commands that copy a cluster, on real files and sockets. After each
 * command, the cluster must be what the model predicts. The seed determines the steps, but not their timing.
 */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import yargs from 'yargs/yargs';
import { declareCommand, runCommand } from '../../../src/cli/commands/commands';
import { commitOffsets } from '../../../src/client/admin/groups';
import { createTopic, deleteRecords, deleteTopics } from '../../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { requestProducerId } from '../../../src/client/produce/send-batch';
import { TransactionSession } from '../../../src/client/produce/transaction-session';
import { Broker } from '../../../src/embedded';
import { waitUntil } from '../../support/wait';
import { createWorld } from '../host';
import type { SeededRandom } from '../random';
import type { SeedReport } from '../seed-program';
import { Clients, type SequencedProducer } from './clients';
import { compare, GROUP, type Model, type ModelPartition, type ModelRecord } from './model';

const STEP_COUNT = 40;
/** The time that an operator takes to replace a cluster. */
const OUTAGE_MS = 3_600_000;
const TRANSACTIONAL_ID = 'writer';
const config = {
  'journal.file.bytes': 1 << 20,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 2,
  'group.initial.rebalance.delay.ms': 0,
  'auto.create.topics.enable': false,
};

interface Site {
  readonly broker: Broker;
  readonly cluster: Cluster;
  readonly directory: string;
  readonly nodes: number;
}

interface Copy {
  readonly kind: 'cluster' | 'directory' | 'export';
  readonly path: string;
  readonly model: Model;
}

async function startSite(directory: string, nodes: number): Promise<Site> {
  const broker = await Broker.start({
    config,
    registry: true,
    storage: { directory },
    nodes: nodes > 1 ? nodes : undefined,
  });
  const bootstrap = parseBootstrap(broker.bootstrapServers)!;
  return {
    broker,
    cluster: new Cluster({ bootstrap, clientId: 'model', timeoutMs: 30_000 }),
    directory,
    nodes,
  };
}

function stopSite({ broker, cluster }: Site): Promise<void> {
  cluster.destroy();
  return broker.stop();
}

class Run {
  readonly lines: string[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), 'pyralog-copies-'));
  readonly #realNow = Date.now;
  #site!: Site;
  #model: Model = { partitions: [], schemas: new Map() };
  #clients = new Clients();
  #copies: Copy[] = [];
  #count = 0;

  /** Each step with its weight. */
  readonly steps: Readonly<Record<string, readonly [number, () => Promise<unknown>]>> = {
    write: [8, () => this.#write()],
    transaction: [4, () => this.#inTransaction(async () => {})],
    'commit offset': [3, () => this.#commitOffset()],
    'join groups': [3, () => this.#clients.members.join(this.#site.cluster)],
    'register schema': [3, () => this.#registerSchema()],
    'delete records': [2, () => this.#deleteRecords()],
    'replace topic': [1, () => this.#replaceTopic(this.random.pick(['events', 'table', 'other']))],
    compact: [2, () => this.#site.broker.test.compact('table')],
    backup: [4, () => this.#inTransaction(() => this.#backUp())],
    export: [1, () => this.#export()],
    'restore or import': [4, () => this.#goBack()],
    'mirror and promote': [1, () => this.#mirror()],
  };

  constructor(private readonly random: SeededRandom) {}

  async begin(): Promise<void> {
    this.#site = await startSite(this.#newPath(), this.random.pick([1, 1, 3]));
    for (const topic of ['events', 'table']) await this.#replaceTopic(topic);
  }

  async end(): Promise<void> {
    await stopSite(this.#site);
    Date.now = this.#realNow;
    rmSync(this.#folder, { recursive: true });
  }

  async check(isRewound = false): Promise<void> {
    const { broker, cluster } = this.#site;
    await compare(this.#model, cluster, broker.registryUrl!);
    await this.#clients.refreshMetadata(cluster, this.#model.partitions, isRewound);
  }

  #newPath(): string {
    return join(this.#folder, String(this.#count++));
  }

  /** Runs a command in this process. It must exit with 0. */
  async #pyralog(name: string, ...args: readonly string[]): Promise<void> {
    let output = `pyralog ${name} ${args.join(' ')}\n`;
    for (const stream of [process.stdout, process.stderr]) {
      mock.method(stream, 'write', (text: string, written?: () => void) => {
        output += text;
        written?.();
      });
    }
    const before = process.exitCode;
    process.exitCode = 0;
    try {
      const usage = ['import', 'export'].includes(name) ? `${name} <dir..>` : name;
      await yargs()
        .strict()
        .fail(false)
        .command(
          usage,
          '',
          (own) => declareCommand(name, own),
          (argv) => runCommand(name, argv),
        )
        .parseAsync([name, ...args]);
      assert.equal(process.exitCode, 0, output);
    } finally {
      mock.reset();
      process.exitCode = before;
      this.lines.push(output.trimEnd());
    }
  }

  #send(producer: SequencedProducer, at: ModelPartition): Promise<ModelRecord> {
    const value = `value ${this.#count++}`;
    const { random } = this;
    return producer.send(
      this.#site.cluster,
      at,
      random.pick(['a', 'b', 'c']),
      random.pick([value, value, null]),
    );
  }

  /** A new producer writes, and so do the latest of those that have stayed up. */
  async #write(): Promise<void> {
    const { producers } = this.#clients;
    producers.unshift(this.#clients.producerWith(await requestProducerId(this.#site.cluster)));
    for (const producer of producers.slice(0, 5)) {
      const at = this.random.pick(this.#model.partitions);
      at.records.push(await this.#send(producer, at));
    }
  }

  /** Also aborts the open transaction of the previous producer. */
  async #openSession() {
    const session = await TransactionSession.open(this.#site.cluster, TRANSACTIONAL_ID, 600_000);
    return { session, producer: this.#clients.producerWith(session) };
  }

  async #inTransaction(meanwhile: () => Promise<void>): Promise<void> {
    const { producer, session } = await this.#openSession();
    const written: [ModelPartition, ModelRecord][] = [];
    for (let count = 0; count < 3; count++) {
      const at = this.random.pick(this.#model.partitions);
      await session.include(at);
      written.push([at, await this.#send(producer, at)]);
    }
    await meanwhile();
    if (this.random.pick([true, true, false])) {
      await session.commit();
      for (const [at, record] of written) at.records.push(record);
    } else await this.#openSession();
  }

  #someOffset({ records, startOffset }: ModelPartition): number {
    return this.random.pick([startOffset, ...records.map(({ offset }) => offset + 1)]);
  }

  async #commitOffset(): Promise<void> {
    const at = this.random.pick(this.#model.partitions);
    at.groupOffset = this.#someOffset(at);
    await commitOffsets(this.#site.cluster, GROUP, [{ ...at, offset: at.groupOffset }]);
  }

  async #deleteRecords(): Promise<void> {
    const { cluster } = this.#site;
    const at = this.random.pick(this.#model.partitions.filter(({ isCompacted }) => !isCompacted));
    at.startOffset = Math.min(this.#someOffset(at), at.groupOffset ?? Infinity);
    at.records = at.records.filter(({ offset }) => offset >= at.startOffset);
    await cluster.retryingOn(at.topic, async (topic) => {
      const [result] = await deleteRecords(cluster, topic, new Map([[at.partition, at.startOffset]]));
      if (result!.error !== null) throw result!.error;
    });
  }

  async #replaceTopic(name: string): Promise<void> {
    const { cluster, nodes } = this.#site;
    await this.check();
    await deleteTopics(cluster, [name]);
    const isCompacted = name === 'table';
    const configs = [['cleanup.policy', isCompacted ? 'compact' : 'delete'] as const];
    await createTopic(
      cluster,
      { name, partitions: 2, replicationFactor: this.random.pick([1, nodes]), configs },
      false,
    );
    await waitUntil('the new topic', () => cluster.topic(name));
    const created = [0, 1].map((partition) => ({
      topic: name,
      partition,
      isCompacted,
      startOffset: 0,
      records: [],
    }));
    this.#model.partitions = [...this.#model.partitions.filter(({ topic }) => topic !== name), ...created];
    await this.#clients.refreshMetadata(cluster, created, true);
  }

  async #registerSchema(): Promise<void> {
    const name = `s${this.#count++}`;
    const response = await fetch(`${this.#site.broker.registryUrl}/subjects/${name}/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: JSON.stringify({ type: 'fixed', name, size: 1 }) }),
    });
    const text = await response.text();
    assert(response.ok, text);
    const { id } = JSON.parse(text);
    this.#clients.receive(`schema id ${id}`);
    this.#model.schemas.set(id, name);
  }

  #newCopy(kind: Copy['kind']): string {
    const path = this.#newPath();
    this.#copies.push({ kind, path, model: structuredClone(this.#model) });
    return path;
  }

  async #backUp(): Promise<void> {
    const { broker, directory, nodes } = this.#site;
    const kind = nodes > 1 ? 'cluster' : this.random.pick(['cluster', 'directory'] as const);
    const path = this.#newCopy(kind);
    await this.#pyralog(
      'cluster',
      'backup',
      ...(kind === 'cluster' ? [path, '-b', broker.bootstrapServers] : [directory, path]),
    );
    await this.#pyralog('cluster', 'backups', 'verify', path);
  }

  async #export(): Promise<void> {
    const { directory, nodes } = this.#site;
    await stopSite(this.#site);
    const all =
      nodes === 1 ? [directory] : Array.from({ length: nodes }, (_, id) => join(directory, `${id}`));
    await this.#pyralog('export', ...all, '--to', this.#newCopy('export'));
    this.#site = await startSite(directory, nodes);
    await this.check();
  }

  #passOutage(): void {
    const aheadMs = Date.now() - this.#realNow() + OUTAGE_MS;
    Date.now = () => this.#realNow() + aheadMs;
  }

  /** To any earlier copy, including one that was restored before. */
  async #goBack(): Promise<void> {
    if (this.#copies.length === 0) await this.#backUp();
    await this.check();
    await stopSite(this.#site);
    this.#passOutage();
    const { kind, model, path } = this.random.pick(this.#copies);
    const directory = this.#newPath();
    const nodes = kind === 'cluster' ? this.random.pick([1, 1, 2, 3, 4]) : 1;
    if (kind === 'export') await this.#pyralog('import', path, '--data-dir', directory);
    else if (kind === 'cluster')
      await this.#pyralog('cluster', 'restore', path, directory, `--nodes=${nodes}`);
    else if (this.random.pick([true, false])) await this.#pyralog('cluster', 'restore', path, directory);
    else cpSync(path, directory, { recursive: true });
    this.#model = structuredClone(model);
    this.#site = await startSite(directory, nodes);
    // In the copy of a directory, a transaction stays open until its timeout or its next producer.
    if (kind === 'directory') await this.#openSession();
    await this.check(true);
    // An import keeps the members, as if Kafka had restarted.
    if (kind !== 'export') await this.#clients.members.expect(this.#site.cluster, 'UNKNOWN_MEMBER_ID');
  }

  /** The clients move to another cluster, and so start again. */
  async #mirror(): Promise<void> {
    const source = this.#site;
    let target = await startSite(this.#newPath(), 1);
    const mirror = (action: string, ...args: readonly string[]): Promise<void> =>
      this.#pyralog('mirror', action, 'old', ...args, '-b', target.broker.bootstrapServers);
    try {
      await mirror('start', '--source', source.broker.bootstrapServers);
      await this.#write();
      if (this.random.pick([true, false])) {
        // A mirror continues from its own backup.
        const [backup, directory] = [this.#newPath(), this.#newPath()];
        await this.#pyralog('cluster', 'backup', backup, '-b', target.broker.bootstrapServers);
        await stopSite(target);
        this.#passOutage();
        await this.#pyralog('cluster', 'restore', backup, directory);
        target = await startSite(directory, 1);
      }
      await this.#inTransaction(() => this.#commitOffset());
      await mirror('promote', '--quiet-ms=100');
      await mirror('verify');
      await mirror('remove');
    } finally {
      this.#site = target;
      await stopSite(source);
    }
    this.#clients = this.#clients.moved();
    this.#copies = [];
    await this.check();
  }
}

export async function runCopies(seed: number): Promise<SeedReport> {
  const { random } = createWorld(seed);
  const run = new Run(random);
  const names = Object.entries(run.steps).flatMap(([name, [weight]]) => Array<string>(weight).fill(name));
  const counts: Record<string, number> = {};
  let failure: string | null = null;
  try {
    await run.begin();
    for (let count = 0; count < STEP_COUNT; count++) {
      const name = random.pick(names);
      counts[name] = (counts[name] ?? 0) + 1;
      run.lines.push(`step: ${name}`);
      await run.steps[name]![1]();
    }
    await run.check();
  } catch (error) {
    failure = `after ${run.lines.at(-1)}: ${(error as Error).stack}`;
  }
  await run.end();
  return { counts, failure, lines: run.lines, traceHash: null };
}
