/**
 * `npm run chaos -- fsync`: one acknowledged produce under strace, and the three lines that show receive →
 * completed sync → answer. Exits 1 when the trace does not show it.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { isInstalled } from '../../compat-tests/process';
import { BrokerProcess } from '../support/broker-process';
import { WAIT_TIMEOUT_MS } from '../support/wait';
import { proveSync } from './sync-proof';

const systemCalls = [
  'openat',
  'read',
  'readv',
  'recvfrom',
  'recvmsg',
  'write',
  'writev',
  'pwrite64',
  'pwritev',
  'pwritev2',
  'sendto',
  'sendmsg',
  'fdatasync',
  'fsync',
];

async function main(): Promise<number> {
  if (!isInstalled('strace')) {
    console.error('This check needs strace');
    return 1;
  }
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'pyralog-sync-')));
  const dataDirectory = join(folder, 'data');
  const traceFile = join(folder, 'trace');
  const strace = ['strace', '-f', '-tt', '-yy', '-s', '16384', '-o', traceFile];
  const broker = new BrokerProcess({
    command: [
      ...strace,
      '-e',
      `trace=${systemCalls.join(',')}`,
      process.execPath,
      'dist/pyralog.js',
      'start',
    ],
    args: ['--port', '0', '--admin-port', '-1', '--data-dir', dataDirectory],
    // File operations through io_uring would be invisible to strace.
    env: { UV_USE_IO_URING: '0' },
  });
  let isProven = false;
  try {
    await broker.serving();
    const marker = `prove-sync-${randomBytes(8).toString('hex')}`;
    await produceOne(broker.address, marker);
    await stop(broker, traceFile);
    const { lines, problem } = proveSync(readFileSync(traceFile, 'utf8'), marker, dataDirectory);
    for (const line of lines) console.log(line);
    console.log(problem ?? 'The record was on stable storage before its acknowledgement left.');
    isProven = problem === null;
    return isProven ? 0 : 1;
  } finally {
    if (!isProven) console.error(broker.describe());
    await broker.kill();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function produceOne(bootstrap: string, marker: string): Promise<void> {
  process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1';
  const kafka = new Kafka({
    brokers: [bootstrap],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    requestTimeout: 60_000,
  });
  const producer = kafka.producer();
  await producer.connect();
  // The topic exists before the record under test comes, so that nothing but its own sync stands in the trace.
  await producer.send({ topic: 'prove-sync', acks: -1, messages: [{ value: 'first' }] });
  await producer.send({ topic: 'prove-sync', acks: -1, messages: [{ value: marker }] });
  await producer.disconnect();
}

/** Ends the traced process (its id opens the trace) in order, so that strace writes out what it has seen. */
async function stop(broker: BrokerProcess, traceFile: string): Promise<void> {
  const [first = ''] = readFileSync(traceFile, 'utf8').split(' ', 1);
  process.kill(Number(first), 'SIGTERM');
  const late = setTimeout(() => process.kill(Number(first), 'SIGKILL'), WAIT_TIMEOUT_MS);
  await broker.exited;
  clearTimeout(late);
}

main().then(
  // Whatever the proof left running, its status is the verdict.
  (code) => process.exit(code),
  (error: unknown) => {
    console.error(error);
    // The traced broker's pipes may be open.
    process.exit(1);
  },
);
