// Clients cannot change a mirrored log. So the mirrors copy a damaged twin of the source, and `verify` reads the original.
import { baseOffsetOf, buildBatch, nextOffsetOf } from '../../../../../protocol/batch';
import { commitOffsets } from '../../../../../src/client/admin/groups';
import { segmentName } from '../../../../../src/migration/kafka-dir/segments';
import { logOf } from '../../common/source';
import { create } from '../../kafka-dir/support/work';
import { type Site, Sites } from '../clusters';

interface Content {
  /** As for `logOf`; `1:a=` is a tombstone, and `1:a=2` has a value of its own. */
  readonly log?: string;
  readonly isCompacted?: boolean;
  readonly startOffset?: number;
  readonly partitionCount?: number;
  readonly hasSecondTopic?: boolean;
  readonly groupOffset?: number;
}

const table = (log: string): Content => ({ log, isCompacted: true });
const [COMMITTED, ABORTED] = [{ log: '0:a/1 1:COMMIT/1' }, { log: '0:a/1 1:ABORT/1' }];

/** The name is that of a mirror, its topic and its group. */
type Case = [name: string, original: Content, copy: Content, report: string];

/** `verify` waits for these to disappear until its timeout. */
const AWAITED: Case[] = [
  ['lost-tail', {}, { log: '0:a 1:b' }, 'the source ends at offset 3, after the copy (2)'],
  ['kept-head', { startOffset: 1 }, {}, 'the source starts at offset 1, and the copy at 0'],
  ['lower-offset', { groupOffset: 2 }, { groupOffset: 1 }, 'offset 2 in the source, 1 here'],
  ['higher-offset', { groupOffset: 2 }, { groupOffset: 3 }, 'offset 2 in the source, 3 here'],
  ['missing-offset', { groupOffset: 2 }, {}, 'offset 2 in the source, none here'],
];
const DAMAGES: Case[] = [
  ['lost-tombstone', table('0:a 1:a= 2:c'), table('0:a 2:c'), 'has a value here, and none in the source'],
  ['expired-tombstone', table('2:c'), table('0:a 2:c'), 'has a value here, and none in the source'],
  ['extra-tombstone', table('0:a 2:c'), table('0:a 1:a= 2:c'), 'has a value in the source, and none here'],
  ['old-value', table('1:a=2 2:c'), table('0:a 2:c'), 'has another last value here'],
  ['committed', ABORTED, COMMITTED, 'is committed on one side, and aborted on the other'],
  ['aborted', COMMITTED, ABORTED, 'is committed on one side, and aborted on the other'],
  ['changed-record', {}, { log: '0:a 1:x 2:c' }, 'the batch at offset 1 differs'],
  ['lost-record', {}, { log: '0:a 2:c' }, 'the batch at offset 1 is missing here'],
  ['lost-head', {}, { startOffset: 1 }, 'the source starts at offset 0, and the copy at 1'],
  ['extra-tail', { log: '0:a' }, {}, 'the source ends at offset 1, before the copy (3)'],
  ['lost-partition', { partitionCount: 2 }, {}, 'the source has 2 partitions, and the copy 1'],
  ['extra-partition', {}, { partitionCount: 2 }, 'extra-partition-1: the source has no such partition'],
  ['lost-topic', { hasSecondTopic: true }, {}, 'second: the source has 1 partition, and the copy 0'],
  ['extra-topic', {}, { hasSecondTopic: true }, 'second-0: the source has no such partition'],
  ['_schemas', table('0:a 1:b 2:c'), table('0:a 2:c'), '_schemas-0: the key of the record at offset 1'],
  ...AWAITED,
];
const CASES: Case[] = [...DAMAGES, ['intact', table('0:a 1:a= 2:b 3:b=2'), table('3:b=2'), '']];

function batchOf(word: string): Buffer {
  const [offset, key, value] = word.split(/[:=]/);
  if (value === undefined) return logOf(word)[0]!;
  const records = [{ timestamp: 1, key: Buffer.from(key!), value: value === '' ? null : Buffer.from(value) }];
  return buildBatch({ baseOffset: Number(offset), records });
}

function cloneOf(contents: readonly (readonly [string, Content])[]): string {
  const files: Record<string, Buffer> = {};
  const topics = contents.flatMap(([first, content]) => {
    const { hasSecondTopic, isCompacted, log = '0:a 1:b 2:c', partitionCount = 1, startOffset = 0 } = content;
    const batches = log.split(' ').map(batchOf);
    const bytes = Buffer.concat(batches);
    return (hasSecondTopic ? [first, `${first}-second`] : [first]).map((name) => ({
      name,
      configs: { 'cleanup.policy': isCompacted ? 'compact' : 'delete' },
      partitions: Array.from({ length: partitionCount }, (_, index) => {
        files[`${name}-${index}/${segmentName(baseOffsetOf(bytes, 0))}`] = bytes;
        return { startOffset, endOffset: nextOffsetOf(batches.at(-1)!, 0), sizeBytes: bytes.length };
      }),
    }));
  });
  const groups = contents.flatMap(([group, { groupOffset: offset }]) =>
    offset === undefined
      ? []
      : [{ group, offsets: [{ topic: group, partition: 0, offset, metadata: null }] }],
  );
  return create(files, { 'clone.json': JSON.stringify({ version: 1, topics, groups }) });
}

const sites = new Sites();
let original: Site;
let twin: Site;
let here: Site;

beforeAll(async () => {
  original = await sites.start({ seed: cloneOf(CASES.map(([name, content]) => [name, content])) });
  twin = await sites.start({ seed: cloneOf(CASES.map(([name, , content]) => [name, content])) });
  here = await sites.start();
});
afterAll(() => sites.stop());

const verify = (name: string, { broker }: Site, timeoutMs = 30_000): Promise<string> =>
  here.run(`mirror verify ${name} --source ${broker.bootstrapServers} --timeout ${timeoutMs}`);

async function copy(name: string): Promise<void> {
  await here.run(`mirror start ${name} --source ${twin.broker.bootstrapServers} --topics ${name}*`);
  expect(await verify(name, twin)).toMatch(/No difference in .*\n$/);
}

test.each(DAMAGES)('verify fails for the damage %s', async (name, _original, _copy, report) => {
  await copy(name);
  const output = await verify(name, original, AWAITED.some(([one]) => one === name) ? 2_000 : undefined);
  expect(output).toContain(report);
  expect(output).toMatch(/\d differences? in .*\nexit 1\n$/);
  if (['lost-tombstone', 'committed', 'lost-head', 'higher-offset'].includes(name)) {
    const refusal = await here.run(`mirror promote ${name} --quiet-ms 0`);
    expect(refusal).toContain(report);
    expect(refusal).toMatch(/is not promoted, because verify has found a difference.*\nexit 1\n$/);
  }
  expect(await here.run(`mirror promote ${name} --force`)).toContain(`Mirror ${name} is promoted`);
});

test('a copy that is only compacted further passes, and verify names what it has not compared', async () => {
  const at = { topic: 'intact', partition: 0 };
  for (const { client } of [original, twin]) await commitOffsets(client, 'moved', [{ ...at, offset: 3 }]);
  await copy('intact');
  expect(await verify('intact', original)).toMatch(/Not compared: settings.*No difference in [^\n]*\n$/s);
  expect(await here.run('mirror promote intact --quiet-ms 0')).toContain('Mirror intact is promoted');
  await commitOffsets(here.client, 'moved', [{ ...at, offset: 4 }]);
  expect(await verify('intact', original)).toMatch(
    /moved, which are higher here.*No difference in [^\n]*\n$/s,
  );
});
