import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fetchJars } from '../jvm';
import { runOk } from '../process';
import type { Suite } from '../suite';
import { compileJava, type KafkaRelease, RealKafka, runJava, whilePyralogRuns } from './real-kafka';

const CASE_WITHIN_MS = 600_000;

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
    const [directory, exported] = [join(folder, 'data'), join(folder, 'exported')];
    const print = release.usesZooKeeper ? ['print'] : ['print', 'settings'];
    const client = async (address: string, ...steps: string[]): Promise<string> =>
      // The client logs its warnings there too.
      (await runJava('Moving', [address, ...steps])).replace(/^.*\b(?:WARN|ERROR)\b.*\n/gm, '');
    const check = (title: string, body: () => Promise<void>) => report.case(title, body, CASE_WITHIN_MS);
    try {
      const kafka = await RealKafka.create(release, folder, directory);
      await kafka.format();
      const write = release.usesZooKeeper ? ['write'] : ['secure', 'write'];
      const expected = await kafka.whileRunning(() => client(kafka.bootstrap, ...write, ...print));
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
      await check('Pyralog imports it at its first start, and returns the same', async () => {
        assert.equal(await whilePyralogRuns(directory, ({ address }) => client(address, ...print)), expected);
      });
      await check('Kafka serves an export, and accepts transactions', async () => {
        await runOk(process.execPath, ['dist/pyralog.js', 'export', directory, '--to', exported]);
        const other = await RealKafka.create({ jars: release.jars }, join(folder, 'other'), exported);
        assert.equal(
          await other.whileRunning(() => client(other.bootstrap, ...print, 'continue')),
          continued,
        );
      });
      await check('Kafka still starts on the imported directory', async () => {
        assert.equal(await kafka.whileRunning(() => client(kafka.bootstrap, ...print)), expected);
      });
      await check(
        'Pyralog starts there again, and the producer of the open transaction continues',
        async () => {
          const printed = await whilePyralogRuns(directory, ({ address }) =>
            client(address, ...print, 'continue'),
          );
          assert.equal(printed, continued);
        },
      );
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
});
