import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { IMPORT_FOLDER, importedStore } from '../../src/data-dir/location';
import { BrokerProcess } from '../../tests/support/broker-process';
import { waitUntil } from '../../tests/support/wait';
import { fetchJars } from '../jvm';
import { runOk } from '../process';
import type { Suite } from '../suite';
import {
  compileJava,
  type KafkaRelease,
  RealKafka,
  runSteps,
  startArguments,
  whilePyralogRuns,
} from './real-kafka';

const CASE_WITHIN_MS = 600_000;
const KILL_ATTEMPTS_MAX = 10;

/** Kafka writes a directory; the Java client must read the same from Pyralog, from Kafka again, and from an export. */
export const importSuite = (name: string, release: KafkaRelease): Suite => ({
  name,
  programs: ['java', 'javac', 'mvn'],
  timeoutMs: 4 * CASE_WITHIN_MS,
  broker: null,
  async prepare() {
    await fetchJars(release.jars);
    await compileJava('Moving');
  },
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), 'compat-moving-'));
    const directory = join(folder, 'data');
    const print = release.usesZooKeeper ? ['print'] : ['print', 'settings'];
    const check = (title: string, body: () => Promise<void>) => report.case(title, body, CASE_WITHIN_MS);
    try {
      const kafka = await RealKafka.create(release, folder, directory);
      await kafka.format();
      const write = release.usesZooKeeper ? ['write'] : ['secure', 'write'];
      const expected = await kafka.whileRunning(() => runSteps(kafka.bootstrap, ...write, ...print));
      const continued = `${expected}continued at 8\n`;

      await check(
        'Kafka has gaps, a log start inside a batch, and aborted and open transactions',
        async () => {
          assert.match(expected, /^compacted-0 read_committed \[4:\S+ 28:\S+ 29:\S+ 30:/m);
          assert.match(expected, /^trimmed-0 read_committed \[10:/m);
          assert.match(expected, /^txn-0 read_uncommitted .*2:null=aborted.*6:null=open/m);
          assert.match(expected, /^txn-0 read_committed \[0:\S+ 4:null=committed too@\d+\]/m);
          assert.match(expected, /^copiers txn-0 4 \nreaders trimmed-0 20 note\nreaders resume at 20$/m);
        },
      );
      await check(
        'Pyralog imports it at its first start, also after kills, and returns the same',
        async () => {
          const before = checksums(directory);
          // Each start finds the files of the one before, which have fewer logs than it waits for.
          for (const logCount of [1, 7]) await killDuringImport(directory, logCount);
          assert.equal(
            await whilePyralogRuns(directory, ({ address }) => runSteps(address, ...print)),
            expected,
          );
          assert.deepEqual(checksums(directory), before);
        },
      );
      await check('Kafka serves an export, and accepts transactions', async () => {
        const other = await RealKafka.onExport(release, folder, [directory]);
        await other.whileRunning(async () => {
          assert.equal(await runSteps(other.bootstrap, ...print, 'continue'), continued);
          const describe = ['dist/pyralog.js', 'group', 'describe', 'readers', '-b', other.bootstrap];
          assert.match(await runOk(process.execPath, describe), /trimmed +0 +20 /);
        });
      });
      await check('Kafka still starts on the imported directory', async () => {
        assert.equal(await kafka.whileRunning(() => runSteps(kafka.bootstrap, ...print)), expected);
      });
      await check(
        'Pyralog starts there again, and the producer of the open transaction continues',
        async () => {
          const printed = await whilePyralogRuns(directory, ({ address }) =>
            runSteps(address, ...print, 'continue'),
          );
          assert.equal(printed, continued);
        },
      );
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
});

/** Of Kafka's files, by name. */
export const checksums = (directory: string): readonly string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => !name.startsWith(IMPORT_FOLDER) && statSync(join(directory, name)).isFile())
    .map(
      (name) =>
        `${name} ${createHash('sha1')
          .update(readFileSync(join(directory, name)))
          .digest('hex')}`,
    )
    .sort();

/** Starts Pyralog, and kills it when its import has begun this many logs. */
async function killDuringImport(directory: string, logCount: number): Promise<void> {
  const logs = join(`${importedStore(directory)}.unfinished`, 'logs');
  // The import takes milliseconds, so on a busy machine it may end before the kill.
  for (let attempt = 0; attempt < KILL_ATTEMPTS_MAX; attempt++) {
    const broker = new BrokerProcess({ args: startArguments(directory) });
    const isDue = (): boolean => existsSync(importedStore(directory)) || readdirSync(logs).length >= logCount;
    await waitUntil('the import to write', isDue, { intervalMs: 0, state: () => broker.describe() });
    await broker.kill();
    if (!existsSync(importedStore(directory))) return;
    rmSync(join(directory, IMPORT_FOLDER), { recursive: true });
  }
  assert.fail('every import was complete before the kill');
}
