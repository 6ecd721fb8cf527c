import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fleet } from '../../tests/support/fleet';
import { runOwn } from '../../tests/support/tool-script';
import type { Report } from '../report';
import { freshTopic } from '../suite';
import { type Event, Running } from './running';
import { lines, type ToolName, Tools } from './tools';

const CASE_MS_MAX = 400_000;
/** Two source partitions, and as many of the repartition topic. */
const TASKS = ['0_0', '0_1', '1_0', '1_1'];
const WORDS = ['to', 'be', 'or', 'not', 'to', 'be'];
export const LINE = WORDS.join(' ');

/** Kafka Streams with groups whose broker assigns the tasks. */
export async function streams(tools: Tools, report: Report): Promise<void> {
  await report.case(
    'two instances of a Kafka Streams application share its tasks, one leaves, each word counts once',
    () => shares(tools),
    CASE_MS_MAX,
  );
  await report.case('a Kafka Streams application goes on after kill -9 of its broker', survives, CASE_MS_MAX);
}

interface Application {
  readonly tools: Tools;
  readonly source: string;
  readonly sink: string;
}

async function application(tools: Tools): Promise<Application> {
  const [source, sink] = [freshTopic('java-lines'), freshTopic('java-counts')];
  await tools.create(source, 2);
  await tools.create(sink, 1);
  return { tools, source, sink };
}

export const instance = ({ sink, source, tools }: Application): Running =>
  new Running(tools, 'SharedWordCount.java', [source, sink]);

const tasksOf = (events: readonly Event[]): readonly string[] =>
  events.at(-1)?.state === 'RUNNING' ? (events.at(-1)!.tasks as readonly string[]) : [];

const untilAll = (one: Running): Promise<void> =>
  one.until('all tasks', (events) => tasksOf(events).join() === TASKS.join());

/** Adds lines, and waits for their counts. */
async function count(shared: Application, from: number, to: number): Promise<void> {
  const input = Array.from({ length: to - from }, (_, at) => `${from + at}|${LINE}`);
  await shared.tools.produce(shared.source, input);
  await checkCounts(shared, to);
}

/** Waits until every word of the first `to` lines has been counted once. */
export async function checkCounts({ sink, tools }: Application, to: number): Promise<void> {
  const counted = lines(
    await tools.ok('kafka-console-consumer', [
      '--topic',
      sink,
      '--from-beginning',
      '--isolation-level',
      'read_committed',
      '--max-messages',
      String(WORDS.length * to),
      '--timeout-ms',
      '60000',
      '--formatter-property',
      'print.key=true',
      '--formatter-property',
      'key.separator= ',
    ]),
  );
  for (const word of new Set(WORDS)) {
    const total = to * WORDS.filter((other) => other === word).length;
    assert.deepEqual(
      counted.filter((line) => line.startsWith(`${word} `)),
      Array.from({ length: total }, (_, at) => `${word} ${at + 1}`),
    );
  }
}

async function shares(tools: Tools): Promise<void> {
  const shared = await application(tools);
  const running = [instance(shared)];
  try {
    const [first] = running;
    await untilAll(first!);
    await count(shared, 0, 20);
    const second = instance(shared);
    running.push(second);
    await second.until('half of the tasks', (events) => tasksOf(events).length === TASKS.length / 2);
    await first!.until('the other half', (events) => tasksOf(events).length === TASKS.length / 2);
    assert.deepEqual([...tasksOf(first!.events), ...tasksOf(second.events)].sort(), TASKS);
    await count(shared, 20, 40);
    await first!.stop();
    await untilAll(second);
    await count(shared, 40, 60);
    await describes(shared);
    await second.stop();
    await deletes(shared);
  } finally {
    for (const one of running) one.kill();
  }
}

/** What kafka-streams-groups and kafka-groups tell while one instance runs. */
async function describes({ sink, source, tools }: Application): Promise<void> {
  assert.match(
    await tools.ok('kafka-groups', ['--list', '--streams']),
    new RegExp(`${sink}\\s+Streams\\s+streams`),
  );
  const request = (...more: readonly string[]) =>
    tools.ok('kafka-streams-groups', ['--describe', '--group', sink, ...more]);
  assert.match(
    await request('--state'),
    new RegExp(`${sink}\\s+\\S+\\s+\\(\\d+\\)\\s+sticky\\s+Stable\\s+1`),
  );
  assert.match(await request('--members'), /ACTIVE: 0:\[0,1\]; 1:\[0,1\]/);
  assert.match(await request(), new RegExp(`${source}\\s+0\\s+\\d+`));
  for (const what of ['--members', '--state', '--offsets'])
    await tellsTheSame(tools, 'kafka-streams-groups', ['--describe', '--group', sink, what, '--verbose']);
}

/** This project's tool prints what Kafka's does, in some order. */
export async function tellsTheSame(tools: Tools, name: ToolName, args: readonly string[]): Promise<void> {
  const sorted = (text: string): string => text.split('\n').sort().join('\n');
  const request = async (): Promise<string> => {
    const { stdout } = await runOwn(name, [...args, '--bootstrap-server', tools.bootstrap], '');
    return sorted(stdout);
  };
  // The application may commit between two answers.
  const before = await request();
  const theirs = sorted(await tools.ok(name, args));
  if (before !== theirs) assert.equal(await request(), theirs);
}

async function deletes({ sink, tools }: Application): Promise<void> {
  const deleted = await tools.ok('kafka-streams-groups', [
    '--delete',
    '--group',
    sink,
    '--delete-all-internal-topics',
  ]);
  assert.match(deleted, /Deletion of requested streams groups .* was successful/);
  const topics = lines(await tools.ok('kafka-topics', ['--list']));
  assert.deepEqual(
    topics.filter((topic) => topic.startsWith(`${sink}-`)),
    [],
  );
}

async function survives(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-streams-'));
  const fleet = await Fleet.create({ size: 1, folder, overrides: {} });
  let one: Running | null = null;
  try {
    await fleet.start(fleet.nodeIds);
    const shared = await application(new Tools(fleet.addresses));
    one = instance(shared);
    await untilAll(one);
    await count(shared, 0, 20);
    await fleet.kill(fleet.nodeIds);
    await fleet.start(fleet.nodeIds);
    await count(shared, 20, 40);
    await one.stop();
  } finally {
    one?.kill();
    await fleet.end();
    rmSync(folder, { recursive: true, force: true });
  }
}
