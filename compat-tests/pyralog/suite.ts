import assert from 'node:assert/strict';
import { buildCode } from '../build-code';
import { type Finished, run } from '../process';
import { freshTopic, type Suite, type SuiteContext } from '../suite';

/** Our own client commands, which must work with any broker: here they are tested on Apache Kafka too. */
export const pyralogSuite: Suite = {
  name: 'pyralog',
  expectedProblems: {
    'invalid-config': 'it sets retention.ms=long',
  },
  programs: [],
  timeoutMs: 600_000,
  // With a foreign broker there may be no build yet.
  prepare: buildCode,
  run: async (context) => {
    const cli = new Cli(context.bootstrap);
    await topics(cli, context);
    await records(cli, context);
    await groups(cli, context);
  },
};

class Cli {
  constructor(readonly bootstrap: string) {}

  run(args: readonly string[], input = ''): Promise<Finished> {
    const all = ['dist/pyralog.js', ...args, '--bootstrap', this.bootstrap];
    return run(process.execPath, all, { input, timeoutMs: 30_000 });
  }

  async ok(args: readonly string[], input = ''): Promise<string> {
    const { code, stdout, stderr } = await this.run(args, input);
    assert.deepEqual([code, stderr], [0, ''], args.join(' '));
    return stdout;
  }

  /** Runs a command that deletes, which reports the `amount` in one line of standard error. */
  async deletes(args: readonly string[], amount: string): Promise<string> {
    const { code, stdout, stderr } = await this.run(args);
    assert.equal(code, 0, stderr);
    assert.match(stderr, new RegExp(`^.* ${amount}.*\n$`));
    return stdout;
  }

  async json<T>(...args: readonly string[]): Promise<T> {
    return JSON.parse(await this.ok([...args, '--json'])) as T;
  }

  /** Runs a command that must fail; returns its error message. */
  async refused(...args: readonly string[]): Promise<string> {
    const { code, stderr } = await this.run(args);
    assert.equal(code, 1, args.join(' '));
    return stderr;
  }
}

interface TopicView {
  readonly name: string;
  readonly partitions: readonly { readonly startOffset: number; readonly endOffset: number }[];
  readonly configs: Readonly<Record<string, string>>;
}

async function topics(cli: Cli, { report }: SuiteContext): Promise<void> {
  const name = freshTopic('cli-topics');
  await report.case('topics: create, list, describe, alter, grow, delete', async () => {
    await cli.ok(['topic', 'create', name, '-p', '2', '-c', 'retention.ms=10000000']);
    assert.match(await cli.refused('topic', 'create', name), /TOPIC_ALREADY_EXISTS/);
    assert.equal(await cli.ok(['topic', 'create', name, '--if-not-exists']), `${name} exists\n`);
    const listed = await cli.json<{ name: string; partitions: number }[]>('topic', 'list');
    assert.equal(listed.find((topic) => topic.name === name)?.partitions, 2);
    await cli.ok(['topic', 'alter', name, '--set', 'cleanup.policy=compact', '--delete', 'retention.ms']);
    await cli.ok(['topic', 'add-partitions', name, '--num', '1']);
    const [topic] = await cli.json<TopicView[]>('topic', 'describe', name);
    assert.equal(topic!.partitions.length, 3);
    assert.deepEqual(topic!.configs['cleanup.policy'], 'compact');
    assert.equal(topic!.configs['retention.ms'], undefined);
    assert.match(await cli.refused('topic', 'alter', name, '--set', 'retention.ms=long'), /INVALID_CONFIG/);
    assert.equal(await cli.deletes(['topic', 'delete', name], '0 records'), `${name} deleted\n`);
    assert.match(await cli.refused('topic', 'describe', name), /UNKNOWN_TOPIC_OR_PARTITION/);
  });
}

async function records(cli: Cli, { report }: SuiteContext): Promise<void> {
  const name = freshTopic('cli-records');
  await report.case('records: every codec and acks, keys, headers, tombstones, places, formats', async () => {
    await cli.ok(['topic', 'create', name, '-p', '1']);
    const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
    for (const codec of codecs)
      await cli.ok(['produce', name, '-K', ':', '-H', `codec=${codec}`, '-z', codec], `${codec}:value\n`);
    await cli.ok(['produce', name, '--acks', '1', '-K', ':', '-Z'], 'gone:\n');
    await cli.ok(['produce', name, '--acks', '0'], 'unacknowledged\n');
    const lines = (await cli.ok(['consume', name, '-n', '7', '-f', '%o %k=%v %V %h;\\n']))
      .trimEnd()
      .split('\n');
    assert.deepEqual(lines, [
      ...codecs.map((codec, offset) => `${offset} ${codec}=value 5 codec=${codec};`),
      '5 gone= -1 ;',
      '6 =unacknowledged 14 ;',
    ]);
    assert.equal(await cli.ok(['consume', name, '-o', '-2', '-e', '-f', '%o,']), '5,6,');
    assert.equal(await cli.ok(['consume', name, '-o', '@-10m', '-n', '1', '-f', '%o']), '0');
    assert.match(
      await cli.deletes(['topic', 'trim', name, '--to', '4'], '4 offsets'),
      new RegExp(`^${name} +0 +4$`, 'm'),
    );
    assert.equal(await cli.ok(['consume', name, '-e', '-n', '1', '-f', '%o']), '4');
    await cli.deletes(['topic', 'delete', name], 'in 1 partition');
  });
  await report.case('records: 20,000 lines through pipes, in order', async () => {
    const many = freshTopic('cli-many');
    await cli.ok(['topic', 'create', many, '-p', '1']);
    const text = Array.from({ length: 20_000 }, (_, at) => `line ${at} ${'x'.repeat(at % 200)}\n`).join('');
    await cli.ok(['produce', many, '-z', 'lz4'], text);
    assert.ok((await cli.ok(['consume', many, '-e'])) === text, 'what came back is what was sent');
    await cli.deletes(['topic', 'delete', many], '20000 records');
  });
}

interface GroupDescription {
  readonly state: string;
  readonly partitions: readonly { readonly committed: number; readonly lag: number }[];
}

async function groups(cli: Cli, { report }: SuiteContext): Promise<void> {
  const name = freshTopic('cli-groups');
  await report.case('groups: consume, list, describe, seek, delete', async () => {
    await cli.ok(['topic', 'create', name, '-p', '2']);
    await cli.ok(['produce', name, '-K', ':'], 'a:1\nb:2\nc:3\n');
    const read = await cli.ok(['consume', name, '-g', name, '-e']);
    assert.deepEqual(read.trimEnd().split('\n').sort(), ['1', '2', '3']);
    assert.equal(await cli.ok(['consume', name, '-g', name, '-e']), '');
    const listed = await cli.json<{ group: string; state: string }[]>('group', 'list');
    assert.equal(listed.find(({ group }) => group === name)?.state, 'Empty');
    await cli.ok(['group', 'seek', name, '--to', 'start', '-t', name]);
    const [described] = await cli.json<GroupDescription[]>('group', 'describe', name);
    assert.equal(described!.state, 'Empty');
    assert.equal(
      described!.partitions.reduce((sum, { lag }) => sum + lag, 0),
      3,
    );
    assert.equal(await cli.deletes(['group', 'delete', name], '2 offsets'), `${name} deleted\n`);
    assert.match(await cli.refused('group', 'describe', name), /GROUP_ID_NOT_FOUND/);
    await cli.deletes(['topic', 'delete', name], 'in 2 partitions');
  });
}
