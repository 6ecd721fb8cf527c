/**
 * Damages one file of a Kafka log directory at a time, and imports the directory. The import must either be refused with
 * a message and leave nothing behind, or write a store that verifies and that a broker starts on. Most changes to
 * batches get a valid checksum again, so that they reach the decoders of metadata, groups and transactions.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { batchPositions, recordsOf, stampCrc } from '../../protocol/batch';
import { withDirectory } from '../../src/data-dir/directory';
import { IMPORT_FOLDER } from '../../src/data-dir/location';
import { verifyReport } from '../../src/data-dir/verify';
import { Broker } from '../../src/embedded';
import { importKafka } from '../../src/migration/kafka-dir/bundle/kafka-dir';
import { segmentName } from '../../src/migration/kafka-dir/segments';
import {
  checkpoint,
  type Files,
  recordBatch,
  sampleBroker,
  snapshot,
  votersBatch,
  writeFiles,
} from '../src/migration/kafka-dir/support/kafka-files';
import { readOptions } from '../support/options';

const METADATA_SEGMENT = `__cluster_metadata-0/${segmentName(0)}`;
const EDGE_BYTES: readonly number[] = [0, 1, 2, 0x7f, 0x80, 0xff];

function randomOf(seed: number): (bound: number) => number {
  let state = seed;
  return (bound) => {
    state = (state + 0x9e3779b9) | 0;
    const mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    return (Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97) >>> 8) % bound;
  };
}

/** Moves the metadata into a snapshot with a dynamic quorum, and leaves its last record in the log. */
function withSnapshot({ [METADATA_SEGMENT]: log, ...files }: Files): Files {
  const records = [...recordsOf(log as Buffer)].map(({ value }) => Buffer.from(value!));
  return {
    ...files,
    ...snapshot(100, 1, records.slice(0, -1), [votersBatch(1, 1)]),
    [`__cluster_metadata-0/${segmentName(100)}`]: recordBatch(100, records.slice(-1)),
    'plain-0/leader-epoch-checkpoint': checkpoint('0 6', '5 12'),
    'replication-offset-checkpoint': checkpoint('plain 0 13'),
  };
}

function damaged(seed: number): { readonly files: Files; readonly path: string } {
  const below = randomOf(seed);
  const files = seed % 2 === 0 ? sampleBroker() : withSnapshot(sampleBroker());
  const paths = Object.keys(files).filter((path) => files[path]!.length > 0);
  const segments = paths.filter((path) => /\.(?:log|checkpoint)$/.test(path));
  const candidates = below(5) === 0 ? paths : segments;
  const path = candidates[below(candidates.length)]!;
  const bytes = Buffer.from(files[path]!);
  if (below(8) === 0) return { path, files: { ...files, [path]: bytes.subarray(0, below(bytes.length)) } };
  for (let count = 1 + below(3); count > 0; count--)
    bytes[below(bytes.length)] = below(2) === 0 ? below(256) : EDGE_BYTES[below(EDGE_BYTES.length)]!;
  if (segments.includes(path) && below(4) > 0) for (const at of batchPositions(bytes)) stampCrc(bytes, at);
  return { path, files: { ...files, [path]: bytes } };
}

/** Returns whether the directory was imported. */
async function check(directory: string): Promise<boolean> {
  try {
    await importKafka({ directories: [directory] }, { warn: () => {}, progress: () => {} });
  } catch (error) {
    if ((error as Error).name !== 'KafkaDirectoryError') throw error;
    assert(!existsSync(join(directory, IMPORT_FOLDER)), 'a refused import has left files');
    return false;
  }
  assert.deepEqual((await withDirectory(directory, verifyReport)).damages, []);
  const nodeId = await withDirectory(directory, async ({ inspection }) => inspection.identity!.nodeId);
  const errors: string[] = [];
  const broker = await Broker.start({
    storage: { directory },
    config: {
      'journal.file.bytes': 1 << 20,
      'node.id': nodeId,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    },
    log: ({ level, message }) => void (level === 'error' && errors.push(message)),
  });
  await broker.stop();
  assert.deepEqual(errors, []);
  return true;
}

async function main(): Promise<void> {
  const values = readOptions({ count: 'number', first: 'number' });
  const [first, count] = [values.first ?? 1, values.count ?? 200];
  const outcomes = { imported: 0, refused: 0, failed: 0 };
  for (let seed = first; seed < first + count; seed++) {
    const { files, path } = damaged(seed);
    const directory = writeFiles(mkdtempSync(join(tmpdir(), 'pyralog-fuzz-')), files);
    try {
      outcomes[(await check(directory)) ? 'imported' : 'refused']++;
    } catch (error) {
      outcomes.failed++;
      console.error(`npm run fuzz -- import --first ${seed} --count 1 (${path})\n${(error as Error).stack}`);
    }
    rmSync(directory, { recursive: true, force: true });
  }
  console.log(outcomes);
  if (outcomes.failed > 0) process.exitCode = 1;
}

void main();
