/**
 * Compares `pyralog import` with `cp` and `sync` of the same Kafka directory, and reports its peak memory. Before that
 * it kills an import halfway, and checks that the next one begins again. `--mb` is the size of the directory.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { buildBatch, setBaseOffset } from '../../protocol/batch';
import { IMPORT_FOLDER, importedStore } from '../../src/data-dir/location';
import { SegmentWriter } from '../../src/kafka-dir/segment-writer';
import { kraftNode, topicRecords, writeFiles } from '../src/kafka-dir/support/kafka-files';
import { waitUntil } from '../support/wait';

const TOPICS: readonly string[] = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
const RECORDS_PER_BATCH = 16;
const BATCHES_PER_WRITE = 64;
const WITH_USAGE =
  'process.on("exit", () => console.log(JSON.stringify(process.resourceUsage()))); require("./dist/pyralog.js")';

/** Batches of 16 KB, as a producer with default settings sends them. */
async function generate(directory: string, sizeBytes: number): Promise<void> {
  writeFiles(directory, kraftNode(TOPICS.flatMap((name) => topicRecords(name))));
  const record = { timestamp: Date.now(), key: null, value: randomBytes(1_000) };
  const batch = buildBatch({ leaderEpoch: 0, records: Array(RECORDS_PER_BATCH).fill(record) });
  const batches = Buffer.concat(Array(BATCHES_PER_WRITE).fill(batch));
  for (const topic of TOPICS) {
    const writer = new SegmentWriter(join(directory, `${topic}-0`), 0);
    let offset = 0;
    for (let written = 0; written < sizeBytes / TOPICS.length; written += batches.length) {
      for (let at = 0; at < batches.length; at += batch.length, offset += RECORDS_PER_BATCH)
        setBaseOffset(batches, at, offset);
      await writer.add(batches);
    }
    await writer.finish(offset);
  }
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
  rmSync(join(directory, IMPORT_FOLDER), { recursive: true });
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
  const sizeMb = Number(parseArgs({ options: { mb: { type: 'string' } } }).values.mb ?? 1_000);
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-bench-'));
  const [directory, copy] = [join(folder, 'kafka'), join(folder, 'copy')];
  try {
    await generate(directory, sizeMb * 1e6);
    await killHalfway(directory);
    const copied = timed('sh', ['-c', 'cp -r --reflink=never "$0" "$1" && sync "$1"/*/*', directory, copy]);
    rmSync(copy, { recursive: true });
    const imported = timed(process.execPath, ['-e', WITH_USAGE, 'pyralog', 'import', directory]);
    const usage: NodeJS.ResourceUsage = JSON.parse(imported.output.trim().split('\n').at(-1)!);
    const peakMb = usage.maxRSS / 1024;
    console.log(`CPU time: ${usage.userCPUTime / 1e6} s user, ${usage.systemCPUTime / 1e6} s system`);
    console.log(
      `${sizeMb} MB: cp and sync ${copied.seconds.toFixed(2)} s, import ${imported.seconds.toFixed(2)} s`,
    );
    console.log(
      `speed ${(copied.seconds / imported.seconds).toFixed(2)} of cp, peak memory ${peakMb.toFixed(0)} MiB`,
    );
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

void main();
