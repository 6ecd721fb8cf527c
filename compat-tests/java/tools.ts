import assert from 'node:assert/strict';
import { join } from 'node:path';
import { kafkaVersion, virtualMachine } from '../jvm';
import { type Finished, run, runOk } from '../process';
import { sourceFolder } from '../suite';

/** Main classes by the names of the scripts in Kafka's bin/. */
const classes = {
  'kafka-topics': 'org.apache.kafka.tools.TopicCommand',
  'kafka-configs': 'org.apache.kafka.tools.ConfigCommand',
  'kafka-console-producer': 'org.apache.kafka.tools.ConsoleProducer',
  'kafka-console-consumer': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
  'kafka-get-offsets': 'org.apache.kafka.tools.GetOffsetShell',
  'kafka-broker-api-versions': 'org.apache.kafka.tools.BrokerApiVersionsCommand',
  'kafka-cluster': 'org.apache.kafka.tools.ClusterTool',
  'kafka-producer-perf-test': 'org.apache.kafka.tools.ProducerPerformance',
  'kafka-verifiable-producer': 'org.apache.kafka.tools.VerifiableProducer',
  'kafka-verifiable-consumer': 'org.apache.kafka.tools.VerifiableConsumer',
  'kafka-consumer-perf-test': 'org.apache.kafka.tools.ConsumerPerformance',
  'kafka-consumer-groups': 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand',
  'kafka-streams-groups': 'org.apache.kafka.tools.streams.StreamsGroupCommand',
  'kafka-share-groups': 'org.apache.kafka.tools.consumer.group.ShareGroupCommand',
  'kafka-groups': 'org.apache.kafka.tools.GroupsCommand',
  'kafka-delete-records': 'org.apache.kafka.tools.DeleteRecordsCommand',
  'kafka-log-dirs': 'org.apache.kafka.tools.LogDirsCommand',
  'kafka-leader-election': 'org.apache.kafka.tools.LeaderElectionCommand',
  'kafka-reassign-partitions': 'org.apache.kafka.tools.reassign.ReassignPartitionsCommand',
  'kafka-features': 'org.apache.kafka.tools.FeatureCommand',
  'kafka-metadata-quorum': 'org.apache.kafka.tools.MetadataQuorumCommand',
  'kafka-client-metrics': 'org.apache.kafka.tools.ClientMetricsCommand',
  'kafka-acls': 'org.apache.kafka.tools.AclCommand',
  'kafka-transactions': 'org.apache.kafka.tools.TransactionsCommand',
  'transactional-message-copier': 'org.apache.kafka.tools.TransactionalMessageCopier',
} as const;

export type ToolName = keyof typeof classes;

/** On a busy machine the start of a JVM alone takes tens of seconds. */
export const HANG_MS = 120_000;

/** Runs one of Kafka's tools as its script would, with flags that shorten the start of a short-lived JVM. */
export function tool(name: ToolName, args: readonly string[], input = ''): Promise<Finished> {
  return run('java', javaArguments(name, args), { input, timeoutMs: HANG_MS });
}

/** Like `tool`, but rejects unless it exits with 0. Returns its output. */
export function toolOk(name: ToolName, args: readonly string[], input = ''): Promise<string> {
  return runOk('java', javaArguments(name, args), { input, timeoutMs: HANG_MS });
}

/** A program of this suite, which Java runs from its source file. */
export type Program = `${string}.java`;

const isProgram = (name: string): name is Program => name.endsWith('.java');

export function javaArguments(name: ToolName | Program, args: readonly string[]): readonly string[] {
  if (isProgram(name)) return [...virtualMachine('java'), join(sourceFolder('java'), name), ...args];
  // Kafka 4.4 has moved this class.
  const isMoved = name === 'kafka-configs' && /^4\.[0-3]\./.test(kafkaVersion('java'));
  return [...virtualMachine('java'), isMoved ? 'kafka.admin.ConfigCommand' : classes[name], ...args];
}

/** Runs a Java source file of this suite directly. */
export function programOk(name: Program, args: readonly string[]): Promise<string> {
  return runOk('java', javaArguments(name, args), { timeoutMs: HANG_MS });
}

/** The tools with the address of one broker. */
export class Tools {
  readonly #server: readonly string[];

  constructor(readonly bootstrap: string) {
    this.#server = ['--bootstrap-server', bootstrap];
  }

  ok(name: ToolName, args: readonly string[], input = ''): Promise<string> {
    return toolOk(name, [...args, ...this.#server], input);
  }

  /** For tools that take the server before their command. */
  command(name: ToolName, args: readonly string[]): Promise<string> {
    return toolOk(name, [...this.#server, ...args]);
  }

  /** The transactional copier has its own option for the server. */
  copy(args: readonly string[]): Promise<string> {
    return toolOk('transactional-message-copier', [...args, '--broker-list', this.bootstrap]);
  }

  /** Runs a tool that must fail; returns its output. */
  async refused(name: ToolName, args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await tool(name, [...args, ...this.#server]);
    assert.notEqual(code, 0, `${name} ${args.join(' ')} was accepted`);
    return stdout + stderr;
  }

  /** Runs a tool and returns its output, whatever its exit code. */
  async any(name: ToolName, args: readonly string[]): Promise<string> {
    const { stdout, stderr } = await tool(name, [...args, ...this.#server]);
    return stdout + stderr;
  }

  create(topic: string, partitions: number, configs: readonly string[] = []): Promise<string> {
    const settings = configs.flatMap((config) => ['--config', config]);
    return this.ok('kafka-topics', [
      '--create',
      '--topic',
      topic,
      '--partitions',
      String(partitions),
      ...settings,
    ]);
  }

  /** The first `count` records of one partition, as `offset key value headers` lines. */
  async consume(topic: string, partition: number, offset: string, count: number): Promise<readonly string[]> {
    const properties = ['print.offset=true', 'print.key=true', 'key.separator=|', 'null.literal=NULL'];
    const output = await this.ok('kafka-console-consumer', [
      '--topic',
      topic,
      '--partition',
      String(partition),
      '--offset',
      offset,
      '--max-messages',
      String(count),
      '--timeout-ms',
      '20000',
      ...properties.flatMap((property) => ['--formatter-property', property]),
    ]);
    return lines(output);
  }

  produce(topic: string, input: readonly string[], extra: readonly string[] = []): Promise<string> {
    const reader = ['--reader-property', 'parse.key=true', '--reader-property', 'key.separator=|'];
    return this.ok(
      'kafka-console-producer',
      ['--topic', topic, ...reader, ...extra],
      `${input.join('\n')}\n`,
    );
  }

  async offsets(topic: string, extra: readonly string[] = []): Promise<readonly string[]> {
    return [...lines(await this.ok('kafka-get-offsets', ['--topic', topic, ...extra]))].sort();
  }
}

/** The lines that are not empty. */
export function lines(output: string): readonly string[] {
  return output.split('\n').filter((line) => line.trim() !== '');
}
