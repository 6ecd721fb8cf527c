/** Brokers on a directory, whose replicas a test writes to and reads from directly. */
import type { Argv } from 'yargs';
import { ErrorCode } from '../../../../protocol';
import { cloneCommand, runClone } from '../../../../src/cli/commands/clone';
import { clusterCommand } from '../../../../src/cli/commands/cluster';
import { mirrorCommand } from '../../../../src/cli/commands/mirror';
import { Cluster } from '../../../../src/client/cluster';
import { EmbeddedNodes, type NodesOptions } from '../../../../src/embedded/nodes';
import type { PartitionReplica } from '../../../../src/partition/replica/partition';
import { TestControls } from '../../../../src/test-controls/controls';
import { runCommand } from '../../../support/admin-broker';
import { waitUntil } from '../../../support/wait';

const running = new Set<Site>();
afterEach(async () => {
  for (const site of [...running].reverse()) await site.stop();
});

/** Runs a command, which must succeed. */
export async function pyralog(...args: readonly string[]): Promise<void> {
  const declare = (all: Argv): Argv =>
    all
      .command('cluster', '', clusterCommand)
      .command('mirror', '', mirrorCommand)
      .command('clone <topic...>', '', cloneCommand, (argv) => runClone(argv as never));
  expect(await runCommand(declare, args)).not.toMatch(/^exit \d/m);
}

export class Site {
  readonly client: Cluster;
  readonly address: string;

  private constructor(
    readonly nodes: EmbeddedNodes,
    readonly controls: TestControls,
  ) {
    const { port } = nodes.brokers[0]!.listeners[0]!;
    this.address = `127.0.0.1:${port}`;
    this.client = new Cluster({
      bootstrap: [{ host: '127.0.0.1', port }],
      clientId: 'test',
      timeoutMs: 30_000,
    });
  }

  static async start(directory: string, options: NodesOptions = {}): Promise<Site> {
    const controls = new TestControls(() => {}, false);
    const config = {
      'journal.file.bytes': 1 << 20,
      'log.cleaner.backoff.ms': 3_600_000,
      'cluster.balance': false,
      'offsets.topic.num.partitions': 1,
      ...options.config,
    };
    const site = new Site(
      await EmbeddedNodes.start({ ...options, config, storage: { directory } }, controls),
      controls,
    );
    running.add(site);
    return site;
  }

  /** Empties the journal, and lets the coordinators read what was written past them. */
  restart(): Promise<void> {
    return this.nodes.restart(async () => {}, false);
  }

  async stop(): Promise<void> {
    running.delete(this);
    this.client.destroy();
    await this.controls.close();
    await this.controls.stopBrokers();
  }

  /** Waits until all replicas have applied the leader's log, which reaches `endOffset`. The leader comes first. */
  async replicas(name: string, endOffset = 0): Promise<PartitionReplica[]> {
    const find = () =>
      this.nodes.brokers
        .flatMap(({ upkeep }) => upkeep.replicas().filter((replica) => replica.name === name))
        .sort((one, other) => Number(other.isReady) - Number(one.isReady));
    await waitUntil(`the replicas of ${name}`, () => {
      const all = find();
      const [leader] = all;
      if (leader?.isReady !== true || leader.endOffset < endOffset || all.length < leader.replicas.length)
        return false;
      return all.every(({ membership }) => membership.appliedIndex === leader.membership.node!.lastIndex);
    });
    return find();
  }

  async write(name: string, batches: readonly Buffer[], startOffset = -1): Promise<void> {
    const leader = (await this.replicas(name))[0]!;
    const write = { baseOffset: leader.endOffset, batches, startOffset, expiresProducers: false };
    expect(await new Promise((resolve) => leader.writeVerbatim(write, -1, resolve))).toBe(ErrorCode.NONE);
  }
}
