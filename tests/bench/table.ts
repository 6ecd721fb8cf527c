/**
 * Measures `consume --table` on a table of `--rows` rows (400,000) and on one of ten times as many. It checks the
 * output, the reads of the topic and the peak memory, and then an interrupt and a temporary file that cannot grow.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { startBrokerProcess } from '../support/broker-process';
import { readOptions } from '../support/options';
import { freePort } from '../support/ports';

const MEMORY_MIB_MAX = 512;
const BATCH_ROWS = 1_000;
/** A prime, which scatters the keys over the topic. */
const STRIDE = 1_000_003;
const WITH_USAGE =
  'process.on("exit", () => console.error(JSON.stringify(process.resourceUsage()))); require("./dist/pyralog.js")';

const rowOf = (id: number): string =>
  `{"id":${id},${Array.from({ length: 14 }, (_, n) => `"column_${n}":${n % 2 ? id * n : `"text ${id}"`}`)}}`;

async function fill(bootstrap: string, topic: string, rows: number): Promise<void> {
  const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const source = JSON.stringify({
    connector: 'postgresql',
    ts_ms: Date.now(),
    db: 'shop',
    schema: 'public',
    table: topic,
    lsn: 1,
  });
  await producer.connect();
  for (let first = 0; first < rows; first += BATCH_ROWS) {
    const ids = Array.from(
      { length: Math.min(BATCH_ROWS, rows - first) },
      (_, at) => ((first + at) * STRIDE) % rows,
    );
    const messages = ids.map((id) => ({
      key: `{"id":${id}}`,
      value: `{"before":null,"after":${rowOf(id)},"source":${source},"op":"r"}`,
    }));
    await producer.send({ topic, messages });
  }
  await producer.disconnect();
}

/** @param limit  For the size of a file, as `ulimit -f` takes it. */
function startTable(bootstrap: string, topic: string, temporary: string, limit = 'unlimited') {
  const command = [
    process.execPath,
    '-e',
    WITH_USAGE,
    'pyralog',
    'consume',
    topic,
    '--table',
    '-b',
    bootstrap,
  ];
  const child = spawn('sh', ['-c', `ulimit -f ${limit}; exec "$@"`, 'sh', ...command], {
    env: { ...process.env, TMPDIR: temporary, NODE_DISABLE_COMPILE_CACHE: '1' },
  });
  return { child, errors: text(child.stderr), code: once(child, 'exit').then(([code]) => code) };
}

/** Resolves with the CPU time in seconds. */
async function measure(
  bootstrap: string,
  adminPort: number,
  topic: string,
  rows: number,
  temporary: string,
): Promise<number> {
  await fill(bootstrap, topic, rows);
  const { child, code, errors } = startTable(bootstrap, topic, temporary);
  let count = 0;
  for await (const line of createInterface({ input: child.stdout })) assert.equal(line, rowOf(count++));
  assert.deepEqual([await code, count], [0, rows], await errors);
  const usage: NodeJS.ResourceUsage = JSON.parse((await errors).trim().split('\n').at(-1)!);
  const metrics = await (await fetch(`http://127.0.0.1:${adminPort}/metrics`)).text();
  const bytes = (way: string): number =>
    Number(metrics.match(`bytes${way}_total\\{topic="${topic}"\\} (\\d+)`)![1]);
  const [seconds, mib, reads] = [
    (usage.userCPUTime + usage.systemCPUTime) / 1e6,
    usage.maxRSS / 1024,
    bytes('out') / bytes('in'),
  ];
  console.log(
    `${rows} rows: ${seconds.toFixed(1)} s of CPU time, ${mib.toFixed(0)} MiB, ${reads.toFixed(2)} reads of the topic`,
  );
  assert.ok(mib <= MEMORY_MIB_MAX && reads <= 2);
  return seconds;
}

async function checkFailures(bootstrap: string, topic: string, temporary: string): Promise<void> {
  const interrupted = startTable(bootstrap, topic, temporary);
  interrupted.child.stdout.once('data', () => interrupted.child.kill('SIGINT'));
  assert.equal(await interrupted.code, 130);
  const full = startTable(bootstrap, topic, temporary, '1000');
  assert.deepEqual([await text(full.child.stdout), await full.code], ['', 1]);
  assert.match(await full.errors, /^pyralog: Sorting needs a temporary file .* Set TMPDIR/);
  assert.deepEqual(readdirSync(temporary), []);
}

async function main(): Promise<void> {
  const { rows = 400_000 } = readOptions({ rows: 'number' });
  assert.ok(rows >= 40_000, '--rows must be at least 40000, because a smaller table needs no temporary file');
  const [folder, adminPort] = [mkdtempSync(join(tmpdir(), 'pyralog-table-')), await freePort()];
  const temporary = join(folder, 'temporary');
  mkdirSync(temporary);
  const broker = await startBrokerProcess({
    args: [
      '--host',
      '127.0.0.1',
      '--port',
      '0',
      '--admin-port',
      `${adminPort}`,
      '--data-dir',
      join(folder, 'data'),
    ],
  });
  try {
    const small = await measure(broker.address, adminPort, 'small', rows, temporary);
    const large = await measure(broker.address, adminPort, 'large', 10 * rows, temporary);
    console.log(
      `Ten times the rows take ${(large / small).toFixed(1)} times the CPU time; the target is at most 12.`,
    );
    await checkFailures(broker.address, 'small', temporary);
  } finally {
    await broker.stop();
    rmSync(folder, { recursive: true });
  }
}

main().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
