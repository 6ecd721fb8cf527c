/** Kafka's own tools in one JVM. */
import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { ToolOutcome } from '../../tests/support/tool-script';
import { virtualMachine } from '../jvm';
import { sourceFolder } from '../suite';

/** Main classes by the names of the scripts in Kafka's bin/. */
const classes: Readonly<Record<string, string>> = {
  'kafka-topics': 'org.apache.kafka.tools.TopicCommand',
  'kafka-console-producer': 'org.apache.kafka.tools.ConsoleProducer',
  'kafka-console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  'kafka-consumer-groups': 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
  'kafka-groups': 'org.apache.kafka.tools.GroupsCommand',
  'kafka-share-groups': 'org.apache.kafka.tools.consumer.group.ShareGroupCommand',
  'kafka-streams-groups': 'org.apache.kafka.tools.streams.StreamsGroupCommand',
  'kafka-configs': 'org.apache.kafka.tools.ConfigCommand',
  'kafka-get-offsets': 'org.apache.kafka.tools.GetOffsetShell',
  'kafka-delete-records': 'org.apache.kafka.tools.DeleteRecordsCommand',
  'kafka-broker-api-versions': 'org.apache.kafka.tools.BrokerApiVersionsCommand',
  'kafka-cluster': 'org.apache.kafka.tools.ClusterTool',
  'kafka-storage': 'kafka.tools.StorageTool',
  'kafka-acls': 'org.apache.kafka.tools.AclCommand',
  'kafka-reassign-partitions': 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand',
  'kafka-leader-election': 'org.apache.kafka.tools.LeaderElectionCommand',
  'kafka-log-dirs': 'org.apache.kafka.tools.LogDirsCommand',
  'kafka-delegation-tokens': 'org.apache.kafka.tools.DelegationTokenCommand',
  'kafka-metadata-quorum': 'org.apache.kafka.tools.MetadataQuorumCommand',
  'kafka-features': 'org.apache.kafka.tools.FeatureCommand',
  'kafka-transactions': 'org.apache.kafka.tools.TransactionsCommand',
  'kafka-producer-perf-test': 'org.apache.kafka.tools.ProducerPerformance',
  'kafka-consumer-perf-test': 'org.apache.kafka.tools.ConsumerPerformance',
};

/** The tools of Kafka that are compared. */
export const comparedTools: readonly string[] = Object.keys(classes);

/** One JVM for all of them, and a new one after a tool that has ended it. */
export class ToolServer {
  #machine: Machine | null = null;

  /** One call at a time. */
  async run(name: string, args: readonly string[], input: string): Promise<ToolOutcome> {
    this.#machine ??= new Machine();
    const request = [classes[name]!, input, ...args].map((word) => Buffer.from(word).toString('base64'));
    const [code, stdout, stderr] = (await this.#machine.request(request.join(' '))).split(' ');
    const text = (word: string | undefined): string => Buffer.from(word ?? '', 'base64').toString();
    if (code !== 'exit') return { code: Number(code), stdout: text(stdout), stderr: text(stderr) };
    const exitCode = await this.#machine.ended;
    this.#machine = null;
    return { code: exitCode, stdout: text(stdout), stderr: text(stderr) };
  }

  close(): void {
    this.#machine?.kill();
  }
}

class Machine {
  readonly ended: Promise<number | null>;
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  #errors = '';

  constructor() {
    const program = join(sourceFolder('kafka-tools'), 'ToolServer.java');
    this.#child = spawn('java', [...virtualMachine('java', 512), program], { stdio: 'pipe' });
    this.#child.stderr!.on('data', (chunk: Buffer) => {
      this.#errors += chunk.toString();
    });
    this.ended = new Promise((resolve) => this.#child.once('exit', resolve));
    this.#lines = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]();
  }

  async request(line: string): Promise<string> {
    this.#child.stdin!.write(`${line}\n`);
    const { value } = await this.#lines.next();
    if (value === undefined) throw new Error(`the JVM ended: ${this.#errors}`);
    return value as string;
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
