import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildBatch } from '../../protocol/batch';
import { type BrokerUnderTest, startBroker } from '../broker';
import { goSuite, programOf } from '../go';
import { run, runOk } from '../process';
import type { Suite } from '../suite';

const OFFSETS = [0, 3, 4, 9];
/** Compaction has left an empty batch between two gaps. With a filler beside it, this client would panic. */
const EMPTY_OFFSET = 6;

function writeClone(folder: string): void {
  const batches = OFFSETS.map((baseOffset) => {
    const key = Buffer.from(`key-${baseOffset}`);
    return buildBatch({ baseOffset, records: [{ timestamp: Date.now(), key, value: key }] });
  });
  const producer = { producerId: 1, producerEpoch: 0, baseSequence: 0 };
  batches.splice(
    -1,
    0,
    buildBatch({ ...producer, baseOffset: EMPTY_OFFSET, lastOffsetDelta: 0, records: [] }),
  );
  const bytes = Buffer.concat(batches);
  const partitions = [{ startOffset: 0, endOffset: OFFSETS.at(-1)! + 1, sizeBytes: bytes.length }];
  const topics = [{ name: 'table', configs: { 'cleanup.policy': 'compact' }, partitions }];
  mkdirSync(join(folder, 'table-0'));
  writeFileSync(join(folder, 'table-0', '00000000000000000000.log'), bytes);
  writeFileSync(join(folder, 'clone.json'), JSON.stringify({ version: 1, topics, groups: [] }));
}

async function readMirroredTable(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-kafka-go-'));
  writeClone(folder);
  const brokers: BrokerUnderTest[] = [];
  try {
    for (const args of [['--seed', folder], []]) brokers.push(await startBroker(args));
    const [source, here] = [brokers[0]!.bootstrap, brokers[1]!.bootstrap];
    for (const command of ['start', 'verify'])
      await runOk(process.execPath, [
        'dist/pyralog.js',
        'mirror',
        command,
        'old',
        '--source',
        source,
        '-b',
        here,
      ]);
    const { stderr, stdout } = await run(programOf('kafka-go'), ['read', here, 'table']);
    assert.equal(stdout + stderr, OFFSETS.map((offset) => `${offset} key-${offset}\n`).join(''));
  } finally {
    for (const broker of brokers.reverse()) await broker.stop();
    rmSync(folder, { recursive: true });
  }
}

const cases = goSuite('kafka-go', 300_000);

/** segmentio/kafka-go, pinned in go.mod. The cases for any broker are in main.go. */
export const kafkaGoSuite: Suite = {
  ...cases,
  async run(context) {
    await cases.run(context);
    await context.report.case('a mirrored compacted topic is read across its gaps', readMirroredTable);
  },
};
