import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBrokerProcess } from '../../tests/support/broker-process';
import { fetchJars } from '../jvm';
import { runOk } from '../process';
import type { Suite } from '../suite';
import { debeziumMoveSuite } from './debezium-suite';
import { compileJava, RealKafka, runJava, whilePyralogRuns } from './real-kafka';

export const CASE_WITHIN_MS = 600_000;

export const pyralog = (address: string, ...args: readonly string[]): Promise<string> =>
  runOk(process.execPath, ['dist/pyralog.js', ...args, '-b', address, '--timeout', '60000'], {
    timeoutMs: CASE_WITHIN_MS,
  });

/** What the Java client reads, without its warnings and without the ids of cluster and topics. */
const printed = async (address: string, ...steps: readonly string[]): Promise<string> =>
  (await runJava('Moving', [address, ...steps])).replace(
    /^(?:.*\b(?:WARN|ERROR)\b|cluster ).*\n|(?<=\]) [\w-]{22}$/gm,
    '',
  );

/** The Java client must read the same from a mirror and from a clone as from Kafka. */
export const mirrorSuite: Suite = {
  name: 'mirror',
  programs: ['java', 'javac', 'mvn'],
  timeoutMs: 3 * CASE_WITHIN_MS,
  broker: null,
  async prepare() {
    await fetchJars('java');
    await compileJava('Moving');
  },
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), 'compat-mirror-'));
    const check = (title: string, body: () => Promise<void>) => report.case(title, body, CASE_WITHIN_MS);
    const [mirrored, clone] = [join(folder, 'mirrored'), join(folder, 'clone')];
    let expected = '';
    try {
      const kafka = await RealKafka.create({ jars: 'java' }, folder, join(folder, 'data'));
      await kafka.format();
      await kafka.whileRunning(async () => {
        expected = await printed(kafka.bootstrap, 'write', 'print');
        await check('a clone that cannot be written names its partition, and leaves nothing', async () => {
          const limited = ['-c', 'ulimit -f 0; exec "$@"', 'sh', process.execPath, 'dist/pyralog.js'];
          await assert.rejects(
            runOk('sh', [...limited, 'clone', 'txn', '--to', clone, '-b', kafka.bootstrap]),
            /txn-0: EFBIG/,
          );
          assert.deepEqual(
            readdirSync(folder).filter((name) => name.startsWith('clone')),
            [],
          );
        });
        await pyralog(kafka.bootstrap, 'clone', '*', '--to', clone);
        await check(
          'a mirror has the gaps, transactions and group offsets of Kafka, and its group resumes at the next record',
          () =>
            whilePyralogRuns(mirrored, async ({ address }) => {
              await pyralog(address, 'mirror', 'start', 'old', '--source', kafka.bootstrap);
              assert.match(
                await pyralog(address, 'mirror', 'verify', 'old'),
                /No difference in 6 partitions and 2 groups/,
              );
              assert.match(expected, /^readers resume at 20$/m);
              assert.equal(await printed(address, 'print'), expected);
            }),
        );
      });
      await check(
        'a forced promotion without Kafka aborts the open transaction, and producers continue',
        () =>
          whilePyralogRuns(mirrored, async ({ address }) => {
            await pyralog(address, 'mirror', 'promote', 'old', '--force');
            assert.equal(await printed(address, 'print', 'continue'), `${expected}continued at 8\n`);
          }),
      );
      await check('a clone has everything before the open transaction', async () => {
        const args = [
          '--host',
          '127.0.0.1',
          '--port',
          '0',
          '--admin-port',
          '-1',
          '--data-dir',
          join(folder, 'seeded'),
        ];
        const broker = await startBrokerProcess({ args: [...args, '--seed', clone] });
        const found = await printed(broker.address, 'print').finally(() => broker.stop());
        assert.equal(found, expected.replace(/ 6:null=open@\d+/, '').replace(',]', ']'));
      });
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
};

export const debeziumMirrorSuite = debeziumMoveSuite(
  'debezium-mirror',
  ({ after, before, directory, kafka }) =>
    whilePyralogRuns(`${directory}-mirrored`, async ({ address }) => {
      await kafka.whileRunning(async () => {
        await pyralog(address, 'mirror', 'start', 'old', '--source', kafka.bootstrap);
        await before();
        await pyralog(address, 'mirror', 'promote', 'old');
      });
      await after(address);
    }),
);
