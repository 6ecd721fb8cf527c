/** An operator changes a cluster of processes with Kafka's tools and with `pyralog cluster`, while kafkajs writes. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fleet } from '../../tests/support/fleet';
import { numbersBelow, readNumbers, writeNumbers } from '../../tests/support/numbered-records';
import { waitUntil } from '../../tests/support/wait';
import { HANG_MS, Tools } from '../java/tools';
import { fetchJars } from '../jvm';
import { runOk } from '../process';
import type { Report } from '../report';
import type { Suite } from '../suite';
import { growsQuorum } from './controllers';

const POLL = { timeoutMs: HANG_MS, intervalMs: 100 };

export const clusterSuite: Suite = {
  name: 'cluster',
  programs: ['java', 'mvn'],
  timeoutMs: 600_000,
  broker: null,
  prepare: () => fetchJars('java'),
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), 'pyralog-cluster-'));
    const overrides = {
      'cluster.balance': 'false',
      'num.partitions': '12',
      'offsets.topic.num.partitions': '4',
    };
    const fleet = await Fleet.create({ size: 4, voterCount: 3, folder, overrides });
    try {
      await fleet.start([1, 2, 3]);
      const operator = new Operator(fleet, folder, report);
      await operator.growsAndShrinks();
      await operator.usesKafkaTools();
      await operator.losesNodes();
      await growsQuorum(folder, report);
    } finally {
      await fleet.end();
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    }
  },
};

interface Status {
  readonly nodes: readonly { id: number; state: string; quorum: string; replicas: number }[];
  readonly moves: readonly unknown[];
  readonly underReplicated: number;
}

const pyralog = (...args: readonly string[]): Promise<string> =>
  runOk(process.execPath, ['dist/pyralog.js', 'cluster', ...args], { timeoutMs: HANG_MS });

class Operator {
  #writtenCount = 0;

  constructor(
    readonly fleet: Fleet,
    readonly folder: string,
    readonly report: Report,
  ) {}

  #command(...args: readonly string[]): Promise<string> {
    return pyralog(...args, '-b', this.fleet.address(1));
  }

  async #status(): Promise<Status> {
    return JSON.parse(await this.#command('status', '--json'));
  }

  async #untilWhole(): Promise<void> {
    const isWhole = async (): Promise<boolean> => {
      const { moves, underReplicated } = await this.#status();
      return moves.length + underReplicated === 0;
    };
    await waitUntil('all replicas to be in place', isWhole, {
      ...POLL,
      state: () => this.#status().catch(String),
    });
  }

  async #hasAllRecords(): Promise<void> {
    assert.deepEqual(await readNumbers(this.fleet.address(1), 'numbers'), numbersBelow(this.#writtenCount));
  }

  async growsAndShrinks(): Promise<void> {
    const { fleet, report } = this;
    await report.case('add and drain, while a producer writes', async () => {
      let isOver = false;
      const writer = writeNumbers(fleet.address(1), 'numbers', (count) => {
        this.#writtenCount = count;
        return !isOver;
      });
      const change = async (): Promise<void> => {
        await waitUntil('the first record', () => this.#writtenCount > 0 || isOver);
        await assert.rejects(this.#command('drain', '3'), /No broker can take the replica/);
        await fleet.start([4]);
        assert.match(await this.#command('balance', '--dry-run'), /numbers +\d+ +[123,]+ +[\d,]*4/);
        assert.match(await this.#command('add', '4'), /is balanced/);
        assert.deepEqual(
          (await this.#status()).nodes.map(({ replicas }) => replicas),
          [9, 9, 9, 9],
        );
        assert.match(await this.#command('drain', '3'), /Broker 3 has no replicas/);
        assert.match(await this.#command('status'), /3 +127\S+ .*drained/);
        await this.#command('add', '3');
      };
      const end = (): void => {
        isOver = true;
      };
      await Promise.all([writer.finally(end), change().finally(end)]);
      await this.#hasAllRecords();
    });
    await report.case('a balance waits for a broker that is down, but not for ever', async () => {
      await fleet.kill([4]);
      const isDown = async () => (await this.#status()).nodes.at(-1)!.state === 'down';
      await waitUntil('broker 4 to be reported as down', isDown, POLL);
      const failure = await this.#command('balance', '--timeout', '5000').catch(String);
      await fleet.start([4]);
      assert.match(failure, /Waiting for broker 4, which is down[\s\S]*Broker 4 is down: start it/);
      await this.#untilWhole();
    });
  }

  async usesKafkaTools(): Promise<void> {
    const { fleet, folder, report } = this;
    const tools = new Tools(fleet.address(1));
    const reassign = (...args: string[]) => tools.ok('kafka-reassign-partitions', args);
    const fileOf = (name: string, text: string): string => {
      writeFileSync(join(folder, name), text);
      return join(folder, name);
    };
    await report.case(
      'kafka-reassign-partitions: generate, throttle, list, cancel, execute, verify',
      async () => {
        await tools.ok('kafka-topics', ['--create', '--topic', 'large', '--replica-assignment', '2']);
        await writeNumbers(fleet.address(1), 'large', (count) => count < 10, 500_000);
        const topics = fileOf('topics.json', '{"version":1,"topics":[{"topic":"large"}]}');
        const proposed = await reassign(
          '--generate',
          '--topics-to-move-json-file',
          topics,
          '--broker-list',
          '1',
        );
        const plan = ['--reassignment-json-file', fileOf('plan.json', proposed.match(/^\{.*/gm)!.at(-1)!)];
        await reassign('--execute', ...plan, '--throttle', '1000');
        assert.match(await reassign('--list'), /large-0: replicas: 1,2\. adding: 1\. removing: 2\./);
        assert.match(await reassign('--cancel', ...plan), /Successfully cancelled/);
        await reassign('--execute', ...plan, '--throttle', '100000000');
        await this.#untilWhole();
        assert.match(
          await reassign('--verify', ...plan),
          /large-0 is completed[\s\S]*Clearing topic-level throttles/,
        );
        assert.deepEqual(await readNumbers(fleet.address(1), 'large'), numbersBelow(10));
      },
    );
    await report.case('kafka-metadata-quorum remove-controller, and add --voter', async () => {
      const described = await tools.command('kafka-metadata-quorum', ['describe', '--replication']);
      const directoryId = /^3\s+(\S+)/m.exec(described)![1]!;
      await tools.command('kafka-metadata-quorum', [
        'remove-controller',
        '--controller-id=3',
        `--controller-directory-id=${directoryId}`,
      ]);
      assert.equal((await this.#status()).nodes[2]!.quorum, 'observer');
      await tools.ok('kafka-topics', ['--delete', '--topic', 'large']);
      await this.#command('add', '3', '--voter');
      assert.notEqual((await this.#status()).nodes[2]!.quorum, 'observer');
    });
  }

  async losesNodes(): Promise<void> {
    const { fleet, folder, report } = this;
    await report.case('replace a node that was killed', async () => {
      await fleet.kill([2]);
      assert.match(await this.#command('replace', '2'), /Node 2 is removed/);
      const voters = (await this.#status()).nodes.map(({ id, quorum }) => quorum !== 'observer' && id);
      assert.deepEqual(voters, [1, 3, 4]);
      await this.#hasAllRecords();
    });
    await report.case('a backup of one node brings a lost cluster back', async () => {
      await this.#untilWhole();
      const [data, copy] = [join(folder, '1'), join(folder, 'copy')];
      assert.match(await pyralog('backup', data, copy), /copied and verified/);
      await fleet.kill([1, 3, 4]);
      fleet.wipe(1);
      await pyralog('backup', copy, data);
      assert.match(
        await pyralog('recover', data, '--lost', '3,4'),
        /numbers-0 +\d+ +goes on[\s\S]*Nothing was changed/,
      );
      await pyralog('recover', data, '--lost', '3,4', '--yes');
      await fleet.start([1]);
      await this.#hasAllRecords();
    });
  }
}
