import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { segmentName } from '../../src/migration/kafka-dir/segments';
import { BrokerProcess } from '../../tests/support/broker-process';
import { waitUntil } from '../../tests/support/wait';
import { run } from '../process';
import type { Suite } from '../suite';
import {
  compileJava,
  FREQUENT_SNAPSHOTS,
  javaArguments,
  RealKafka,
  runSteps,
  whilePyralogRuns,
} from './real-kafka';

const CASE_WITHIN_MS = 300_000;
/** Kafka deletes the metadata log behind its snapshots once a minute. */
const SHORT_METADATA_LOG = [
  FREQUENT_SNAPSHOTS,
  'metadata.log.segment.ms=1000',
  'metadata.max.retention.bytes=1',
];
/** New PID and mount namespaces, as in a container. They need no privileges on most Linux systems. */
const AS_CONTAINER = ['--map-root-user', '--pid', '--fork', '--mount-proc'];

const numbers = (from: number, to: number): string =>
  Array.from({ length: to - from + 1 }, (_, at) => from + at).join(' ');

/** Pyralog replaces a Kafka 4.4 that has only a snapshot of its metadata, while the clients stay up. */
export const liveImportSuite: Suite = {
  name: 'import-live',
  programs: ['java', 'javac', 'mvn'],
  timeoutMs: 4 * CASE_WITHIN_MS,
  broker: null,
  async prepare() {
    await compileJava('Moving');
    await compileJava('Staying');
  },
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), 'compat-moving-'));
    const directory = join(folder, 'data');
    const check = (title: string, body: () => Promise<void>) => report.case(title, body, CASE_WITHIN_MS);
    const canIsolate = await run('unshare', [...AS_CONTAINER, 'true']).then(
      ({ code }) => code === 0,
      () => false,
    );
    /** Runs a shell script in which `pyralog import` must fail, and returns its message. */
    const checkRefusal = async (title: string, script: string, reason: RegExp, isIsolated = true) => {
      if (isIsolated && !canIsolate) return report.skip(title, 'unshare cannot create namespaces here');
      await check(title, async () => {
        const before = readdirSync(directory);
        const shell = ['-c', script, process.execPath, directory, join(folder, 'small')];
        const { code, stderr, stdout } = await (isIsolated
          ? run('unshare', [...AS_CONTAINER, 'sh', ...shell])
          : run('sh', shell));
        assert.match(stderr, reason);
        assert.deepEqual([code, stdout, readdirSync(directory)], [1, '', before]);
      });
    };
    let clients: BrokerProcess | undefined;
    try {
      const kafka = await RealKafka.create({ jars: 'java' }, folder, directory, SHORT_METADATA_LOG);
      await kafka.format();
      const expected = await kafka.whileRunning(async () => {
        const printed = await runSteps(kafka.bootstrap, 'secure', 'write', 'print', 'settings');
        const command = ['java', ...javaArguments('Staying')];
        const args = [kafka.bootstrap, folder];
        clients = new BrokerProcess({ name: 'the clients', command, args, timeoutMs: CASE_WITHIN_MS });
        await clients.waitForLog(/^waiting$/m);
        const script = '"$0" dist/pyralog.js import "$1"';
        await checkRefusal('an import is refused while Kafka runs', script, /Kafka is running/, false);
        await checkRefusal('also from a container that cannot see its lock', script, /Kafka is running/);
        const isTrimmed = (): boolean => !existsSync(join(directory, '__cluster_metadata-0', segmentName(0)));
        await waitUntil('Kafka to delete metadata', isTrimmed, {
          timeoutMs: CASE_WITHIN_MS,
          intervalMs: 200,
        });
        return printed;
      });
      mkdirSync(join(folder, 'small'));
      await checkRefusal(
        'an import to a volume that is too small is refused, and leaves nothing',
        'mount -t tmpfs -o size=1m none "$2" && "$0" dist/pyralog.js import "$1" --data-dir "$2" || { ls "$2" | grep -vx lock; exit 1; }',
        /the copy needs [\d.]+ MB, and the volume of \S+ has 1\.0 MB free/,
      );
      const onPyralog = async ({ address }: BrokerProcess): Promise<void> => {
        await check('topics, settings, ACLs, users and quotas come from the snapshot', async () => {
          assert.match(expected, /^plain \[retention.ms=999999999\].*secret-.*iterations=5000.*12345/ms);
          assert.equal(await runSteps(address, 'print', 'settings'), expected);
        });
        await check('classic, consumer, share and streams groups process every record once', async () => {
          writeFileSync(join(folder, 'continue'), '');
          await clients!.waitForLog(/^done$/m);
          assert.deepEqual(clients!.log().match(/(?<=^= ).*/gm), [
            ...['classic', 'consumer', 'paused-consumer'].map((group) => `${group}: ${numbers(0, 19)}`),
            `paused-share: 0 1 2 ${numbers(4, 9)} 3 ${numbers(10, 19)}`,
            ...['share', 'streams'].map((group) => `${group}: ${numbers(0, 19)}`),
            'members: the same',
          ]);
        });
      };
      await whilePyralogRuns(directory, onPyralog, kafka.port);
    } finally {
      await clients?.kill();
      rmSync(folder, { recursive: true, force: true });
    }
  },
};
