/**
 * Compares `pyralog import` with `cp` and `sync` of the same Kafka directory, and checks its peak memory. Before that
 * it lets one import run out of space and kills another, and checks that the next one begins again.
 * `--mb` is the size of the directory; the
 * default batch of 16 KB is what a busy producer with default settings sends.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildBatch, setBaseOffset } from '../../protocol/batch';
import { IMPORT_FOLDER, importedStore } from '../../src/data-dir/location';
import { SegmentWriter } from '../../src/migration/kafka-dir/segment-writer';
import { kraftNode, topicRecords, writeFiles } from '../src/migration/kafka-dir/support/kafka-files';
import { readOptions } from '../support/options';
import { waitUntil } from '../support/wait';

const WRITE_SIZE_BYTES = 1 << 20;
const RECORD_SIZE_BYTES = 1_000;
const KILLED_MB = 200;
const MEMORY_MB_MAX = 200;
const WITH_USAGE =
  'process.on("exit", () => console.log(JSON.stringify(process.resourceUsage()))); require("./dist/pyralog.js")';

interface Shape {
  readonly sizeMb: number;
  readonly partitionCount: number;
  readonly recordsPerBatch: number;
}

/** The batches are those of an idempotent producer, which is the default since Kafka 3.0. */
async function generate(
  directory: string,
  { partitionCount, recordsPerBatch, sizeMb }: Shape,
): Promise<void> {
  const topics = Array.from({ length: partitionCount }, (_, index) => `t${index}`);
  writeFiles(directory, kraftNode(topics.flatMap((name) => topicRecords(name))));
  const record = { timestamp: Date.now(), key: null, value: randomBytes(RECORD_SIZE_BYTES) };
  const producer = { producerId: 1, producerEpoch: 0, baseSequence: 0 };
  const batch = buildBatch({ leaderEpoch: 0, records: Array(recordsPerBatch).fill(record), ...producer });
  const sizeBytes = (sizeMb * 1e6) / partitionCount;
  const batches = Buffer.concat(
    Array(Math.ceil(Math.min(sizeBytes, WRITE_SIZE_BYTES) / batch.length)).fill(batch),
  );
  for (const topic of topics) {
    const writer = new SegmentWriter(join(directory, `${topic}-0`), 0);
    let offset = 0;
    for (let written = 0; written < sizeBytes; written += batches.length) {
      for (let at = 0; at < batches.length; at += batch.length, offset += recordsPerBatch)
        setBaseOffset(batches, at, offset);
      await writer.add(batches);
    }
    await writer.finish(offset);
  }
}

/** A limit on the size of files stands in for a volume that fills up after the check of its space. */
function fillHalfway(directory: string): void {
  const script = 'ulimit -f 10000 && "$0" dist/pyralog.js import "$1"';
  const { status, stderr } = spawnSync('sh', ['-c', script, process.execPath, directory], {
    encoding: 'utf8',
  });
  assert.match(stderr, /\/t\d-0: .*ENOSPC.*The volume is full/);
  assert.deepEqual([status, existsSync(join(directory, IMPORT_FOLDER))], [1, false]);
}

async function killHalfway(directory: string): Promise<void> {
  const child = spawn(process.execPath, ['dist/pyralog.js', 'import', directory], { stdio: 'ignore' });
  const exited = once(child, 'exit');
  const logs = join(`${importedStore(directory)}.unfinished`, 'logs');
  await waitUntil('the import to write', () => existsSync(logs) && readdirSync(logs).length > 1, {
    intervalMs: 1,
  });
  child.kill('SIGKILL');
  await exited;
  assert(!existsSync(importedStore(directory)), 'a killed import looks complete');
  execFileSync(process.execPath, ['dist/pyralog.js', 'import', directory]);
  execFileSync(process.execPath, ['dist/pyralog.js', 'log', 'verify', directory]);
}

/** Waits until the file system has freed the blocks, so that the next run does not pay for that. */
function remove(path: string): void {
  rmSync(path, { recursive: true });
  execFileSync('sync');
}

function timed(
  command: string,
  args: readonly string[],
): { readonly seconds: number; readonly output: string } {
  const startMs = performance.now();
  const { status, stderr, stdout } = spawnSync(command, args, { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  return { seconds: (performance.now() - startMs) / 1000, output: stdout };
}

async function main(): Promise<void> {
  const values = readOptions({ mb: 'number', partitions: 'number', records: 'number', rounds: 'number' });
  const shape = {
    sizeMb: values.mb ?? 1_000,
    partitionCount: values.partitions ?? 8,
    recordsPerBatch: values.records ?? 16,
  };
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-bench-'));
  const [directory, copy] = [join(folder, 'kafka'), join(folder, 'copy')];
  try {
    await generate(directory, { sizeMb: KILLED_MB, partitionCount: 8, recordsPerBatch: 16 });
    fillHalfway(directory);
    await killHalfway(directory);
    remove(directory);
    await generate(directory, shape);
    const speeds: number[] = [];
    let peakMb = 0;
    for (let round = 0; round < (values.rounds ?? 3); round++) {
      const copied = timed('sh', ['-c', 'cp -r --reflink=never "$0" "$1" && sync', directory, copy]);
      remove(copy);
      const imported = timed(process.execPath, ['-e', WITH_USAGE, 'pyralog', 'import', directory]);
      remove(join(directory, IMPORT_FOLDER));
      const usage: NodeJS.ResourceUsage = JSON.parse(imported.output.trim().split('\n').at(-1)!);
      peakMb = Math.max(peakMb, (usage.maxRSS * 1024) / 1e6);
      speeds.push(copied.seconds / imported.seconds);
      const cpu = `${(usage.userCPUTime / 1e6).toFixed(2)} s user, ${(usage.systemCPUTime / 1e6).toFixed(2)} s system`;
      console.log(
        `cp and sync ${copied.seconds.toFixed(2)} s, import ${imported.seconds.toFixed(2)} s (${cpu})`,
      );
    }
    const median = speeds.sort((left, right) => left - right)[speeds.length >> 1]!;
    console.log(
      `${shape.sizeMb} MB: median speed ${median.toFixed(2)} of cp, peak memory ${peakMb.toFixed(0)} MB`,
    );
    assert(peakMb <= MEMORY_MB_MAX, `the import needed more than ${MEMORY_MB_MAX} MB of memory`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

void main();
