/**
 * `npm run chaos -- recovery [--only WORD]`: real processes return on older copies of their directories, continue
 * after `cluster recover`, and stop while they hold the permits of partitions with two replicas.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { Kafka, logLevel } from 'kafkajs';
import { Fleet } from '../support/fleet';
import { waitUntil } from '../support/wait';
import { clusterAt, persist } from './clients';

/** Only ends a run that hangs. */
const TIMEOUT_MS = 120_000;
const LOG_LINES = 25;

const until = (description: string, check: () => boolean | Promise<boolean>): Promise<boolean> =>
  waitUntil(description, check, { timeoutMs: TIMEOUT_MS, intervalMs: 50 });

class Scene {
  constructor(
    readonly fleet: Fleet,
    readonly folder: string,
  ) {}

  directory(nodeId: number): string {
    return join(this.folder, String(nodeId));
  }

  async pyralog(args: readonly string[], input = ''): Promise<string> {
    const running = promisify(execFile)(process.execPath, ['dist/pyralog.js', ...args], {
      timeout: TIMEOUT_MS,
    });
    running.child.stdin!.end(input);
    return (await running).stdout;
  }

  async start(...nodeIds: number[]): Promise<void> {
    await this.fleet.start(nodeIds);
    await this.fleet.serving();
  }

  /** Creates the topic `t` with these replicas for its partitions. */
  async create(...assignments: number[][]): Promise<void> {
    const admin = new Kafka({ brokers: [this.fleet.address(1)], logLevel: logLevel.NOTHING }).admin();
    const replicaAssignment = assignments.map((replicas, partition) => ({ partition, replicas }));
    await admin.connect();
    await admin.createTopics({ topics: [{ topic: 't', replicaAssignment }], timeout: TIMEOUT_MS });
    await admin.disconnect();
    await this.untilInSync(assignments[0]!.length);
  }

  async write(value: string, via = 1): Promise<void> {
    await this.pyralog(['produce', 't', '-b', this.fleet.address(via)], `${value}\n`);
  }

  async expect(values: string, via = 1): Promise<void> {
    const text = await this.pyralog(['consume', 't', '-e', '-b', this.fleet.address(via)]);
    assert.equal(text.trim().split('\n').join(' '), values);
  }

  async partitions(via = 1) {
    const cluster = clusterAt(this.fleet.address(via));
    const { topics } = await persist(() => cluster.describe(null));
    await cluster.close();
    return topics.find(({ name }) => name === 't')?.partitions ?? [];
  }

  async untilInSync(count: number, via = 1): Promise<void> {
    await until(`a leader and ${count} in-sync replicas`, async () => {
      const partitions = await this.partitions(via);
      const isThere = partitions.every(
        ({ inSyncReplicas, leaderId }) => leaderId >= 0 && inSyncReplicas.length === count,
      );
      return partitions.length > 0 && isThere;
    });
  }

  async untilLogged(nodeId: number, text: string): Promise<void> {
    await until(`"${text}" in the log of node ${nodeId}`, () => this.fleet.countOf(text, nodeId) > 0);
  }

  /** Copies the directory of a running node while it is paused. */
  snapshot(nodeId: number): void {
    this.fleet.pause(nodeId);
    cpSync(this.directory(nodeId), join(this.folder, 'snapshot'), {
      recursive: true,
      filter: (path) => basename(path) !== 'lock',
    });
    this.fleet.resume(nodeId);
  }

  restore(nodeId: number): void {
    this.fleet.wipe(nodeId);
    renameSync(join(this.folder, 'snapshot'), this.directory(nodeId));
  }
}

interface Scenario {
  readonly name: string;
  /** Of three nodes. */
  readonly voterCount: number;
  run(scene: Scene): Promise<void>;
}

const SCENARIOS: readonly Scenario[] = [
  {
    name: 'one of two replicas returns first, on a snapshot',
    voterCount: 1,
    async run(scene) {
      const { fleet } = scene;
      await scene.create([2, 3]);
      await scene.write('a');
      scene.snapshot(2);
      await scene.untilInSync(2);
      await scene.write('b');
      for (const nodeId of [3, 2, 1]) await fleet.stop([nodeId]);
      scene.restore(2);
      await scene.start(1, 2);
      await scene.untilLogged(2, 'wait for nodes 3');
      assert.equal((await scene.partitions())[0]!.leaderId, -1);
      await scene.start(3);
      await scene.untilInSync(2);
      await scene.write('c');
      await fleet.stop([3]);
      await scene.expect('a b c');
    },
  },
  {
    name: 'a leader and voter returns on a backup',
    voterCount: 3,
    async run(scene) {
      const { fleet } = scene;
      await scene.create([3, 1, 2]);
      await scene.write('a');
      await scene.pyralog(['cluster', 'backup', scene.directory(3), join(scene.folder, 'snapshot')]);
      await scene.write('b');
      await fleet.kill([3]);
      scene.restore(3);
      await scene.start(3);
      await scene.untilLogged(3, 'All replicas have caught up');
      await fleet.stop([2]);
      await scene.write('c');
      await scene.expect('a b c');
    },
  },
  {
    name: 'a survivor recovers from the loss of two voters',
    voterCount: 3,
    async run(scene) {
      const { fleet } = scene;
      await scene.create([1, 2]);
      await scene.write('a');
      await fleet.kill([1, 2, 3]);
      for (const nodeId of [2, 3]) fleet.wipe(nodeId);
      // Twice, as after an interruption.
      for (let round = 0; round < 2; round++)
        await scene.pyralog(['cluster', 'recover', scene.directory(1), '--lost', '2,3', '--yes']);
      await scene.start(1, 2, 3);
      await scene.untilInSync(2);
      await scene.write('b');
      await scene.expect('a b', 2);
    },
  },
  {
    name: 'a broker stops just after the other replica was paused',
    voterCount: 1,
    async run(scene) {
      const { fleet } = scene;
      await scene.create(...Array.from({ length: 40 }, () => [2, 3]));
      fleet.pause(3);
      await scene.untilInSync(1, 2);
      fleet.resume(3);
      await fleet.stop([2]);
      await until('broker 3 to lead all partitions', async () =>
        (await scene.partitions(3)).every(({ leaderId }) => leaderId === 3),
      );
    },
  },
];

async function passes({ name, run, voterCount }: Scenario): Promise<boolean> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-recovery-'));
  const overrides = { 'cluster.balance': 'false', 'cluster.silence.limit.ms': '1000' };
  const fleet = await Fleet.create({ size: 3, folder, overrides, voterCount });
  try {
    const scene = new Scene(fleet, folder);
    await scene.start(1, 2, 3);
    await run(scene);
    console.log(`ok ${name}`);
    return true;
  } catch (error) {
    console.log(`not ok ${name}:`, error);
    for (const nodeId of fleet.nodeIds) console.log(`node ${nodeId}:\n${fleet.logTail(nodeId, LOG_LINES)}`);
    return false;
  } finally {
    await fleet.end();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function main(): Promise<number> {
  const { only = '' } = parseArgs({ options: { only: { type: 'string' } } }).values;
  const chosen = SCENARIOS.filter(({ name }) => name.includes(only));
  if (chosen.length === 0) throw new Error(`No scenario has "${only}" in its name`);
  let failed = 0;
  for (const scenario of chosen) if (!(await passes(scenario))) failed++;
  console.log(`recovery: ${chosen.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

// After a failure the clients retry forever, so exit explicitly, once the output has been written.
main().then(
  (code) => process.stdout.write('', () => process.exit(code)),
  (error: Error) => {
    console.error(error.message);
    // The run was aborted, and its clients may still be retrying.
    process.exit(2);
  },
);
