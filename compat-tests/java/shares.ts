import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Fleet } from '../../tests/support/fleet';
import type { Report } from '../report';
import { freshTopic } from '../suite';
import { type Event, Running } from './running';
import { tellsTheSame } from './streams';
import { lines, Tools } from './tools';

const CASE_MS_MAX = 400_000;

/** KafkaShareConsumer, and the tool for its groups. */
export async function shares(tools: Tools, report: Report): Promise<void> {
  await report.case(
    'two members of a share group read one partition; each record is accepted once, released ones come again',
    () => shareOut(tools),
    CASE_MS_MAX,
  );
  await report.case(
    'kill -9 of each of three brokers: no accepted record comes again',
    survives,
    CASE_MS_MAX,
  );
}

/** One partition, and a group that reads it from its beginning. */
async function begin(tools: Tools, configs: readonly string[] = []): Promise<string> {
  const topic = freshTopic('java-share');
  await tools.create(topic, 1);
  const settings = ['share.auto.offset.reset=earliest', ...configs];
  await tools.ok('kafka-configs', [
    '--alter',
    '--entity-type',
    'groups',
    '--entity-name',
    topic,
    '--add-config',
    settings.join(),
  ]);
  return topic;
}

const member = (tools: Tools, topic: string, mode = 'explicit'): Running =>
  new Running(tools, 'ShareWorker.java', [topic, topic, mode]);

/** Small batches, so that several members get some. */
const produce = (tools: Tools, topic: string, values: readonly string[]): Promise<string> =>
  tools.produce(
    topic,
    values.map((value) => `k|${value}`),
    ['--batch-size', '200'],
  );

const offsetsOf = (name: string, events: readonly Event[]): readonly number[] =>
  events.filter((event) => event.name === name).map(({ offset }) => Number(offset));

async function shareOut(tools: Tools): Promise<void> {
  const topic = await begin(tools, ['share.partition.max.record.locks=100']);
  const members = [member(tools, topic), member(tools, topic)] as const;
  try {
    // The second of them joins while the first one reads: it takes a heartbeat until both do.
    const request = (...more: readonly string[]) =>
      tools.ok('kafka-share-groups', ['--describe', '--group', topic, ...more]);
    while (lines(await request('--members')).filter((line) => line.includes(`${topic}:0`)).length < 2);
    const values = Array.from(
      { length: 2_000 },
      (_, at) => `${at}${at % 10 === 0 ? '!' : at % 10 === 1 ? '?' : ''}`,
    );
    await produce(tools, topic, values);
    const all = (): readonly Event[] => members.flatMap(({ events }) => events);
    await members[0].until('all records', () => new Set(offsetsOf('settled', all())).size === values.length);
    await members[0].until('released records', () => offsetsOf('got', all()).length >= values.length * 1.1);
    for (const { events } of members)
      assert.ok(offsetsOf('got', events).length > 0, 'one member got nothing');
    const got = all().filter(({ name }) => name === 'got');
    for (const [at, value] of values.entries()) {
      const counts = got.filter(({ offset }) => offset === at).map(({ count }) => Number(count));
      assert.deepEqual(counts.sort(), value.endsWith('!') ? [1, 2] : [1], `${value}: ${counts.join()}`);
    }
    await tellsTheSame(tools, 'kafka-share-groups', ['--describe', '--group', topic, '--members']);
    for (const one of members) await one.stop();
    assert.match(await request('--state'), new RegExp(`${topic}\\s+\\S+\\s+\\(\\d+\\)\\s+Empty\\s+0`));
    assert.match(await request(), new RegExp(`${topic}\\s+${topic}\\s+0\\s+\\d+\\s+0\\s`));
    await readsAgain(tools, topic, values.length);
  } finally {
    for (const one of members) one.kill();
  }
}

/** The tool sets a group back, and deletes it. */
async function readsAgain(tools: Tools, topic: string, count: number): Promise<void> {
  const group = ['--group', topic];
  await tools.ok('kafka-share-groups', [
    '--reset-offsets',
    ...group,
    '--topic',
    topic,
    '--to-earliest',
    '--execute',
  ]);
  const one = member(tools, topic, 'implicit');
  try {
    await one.until('all records again', (events) => offsetsOf('settled', events).length === count);
    assert.match(await tools.any('kafka-share-groups', ['--delete', ...group]), /not empty/i);
    await one.stop();
  } finally {
    one.kill();
  }
  await tools.ok('kafka-share-groups', ['--delete-offsets', ...group, '--topic', topic]);
  await tools.ok('kafka-share-groups', ['--delete', ...group]);
  assert.ok(!lines(await tools.ok('kafka-share-groups', ['--list'])).includes(topic));
}

async function survives(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-shares-'));
  const fleet = await Fleet.create({ size: 3, folder, overrides: {} });
  const members: Running[] = [];
  try {
    await fleet.start(fleet.nodeIds);
    const tools = new Tools(fleet.addresses);
    const topic = await begin(tools);
    members.push(member(tools, topic), member(tools, topic));
    const all = (): readonly Event[] => members.flatMap(({ events }) => events);
    let count = 0;
    for (const nodeId of [null, ...fleet.nodeIds]) {
      if (nodeId !== null) await fleet.kill([nodeId]);
      const values = Array.from({ length: 500 }, (_, at) => `${count + at}`);
      await produce(tools, topic, values);
      count += values.length;
      if (nodeId !== null) await fleet.start([nodeId]);
      await members[0]!.until(`${count} records`, () => new Set(offsetsOf('got', all())).size === count);
    }
    for (const one of members) await one.stop();
    const settled = offsetsOf('settled', all());
    assert.equal(new Set(settled).size, settled.length, 'a record was accepted twice');
  } finally {
    for (const one of members) one.kill();
    await fleet.end();
    rmSync(folder, { recursive: true, force: true });
  }
}
