import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { START_OFFSETS } from '../../src/migration/kafka-dir/log-directory';
import { segmentName } from '../../src/migration/kafka-dir/segments';
import { waitUntil } from '../../tests/support/wait';
import { fetchJars } from '../jvm';
import { runOk } from '../process';
import type { Suite } from '../suite';
import { checksums } from './import-suite';
import { type ClusterLayout, type ClusterNode, RealCluster } from './real-cluster';
import { compileJava, RealKafka, runSteps, whilePyralogRuns } from './real-kafka';

const CASE_WITHIN_MS = 600_000;

const pyralog = (...args: readonly string[]): Promise<string> =>
  runOk(process.execPath, ['dist/pyralog.js', ...args]);

/** Of its replica of `plain-0`, which is in one of its directories. */
const replicaSize = ({ directories }: ClusterNode): number =>
  directories
    .map((path) => statSync(join(path, 'plain-0', segmentName(0)), { throwIfNoEntry: false })?.size ?? 0)
    .reduce((sum, size) => sum + size);

/** A killed Kafka forgets deleted records that are not in its checkpoint, and writes none in its first 30 s. */
const hasStoredDeletion = ({ directories }: ClusterNode): boolean =>
  directories.some((path) => /^trimmed 0 13$/m.test(readFileSync(join(path, START_OFFSETS), 'utf8')));

/** Three brokers with three replicas, of which broker 3 is behind. `isKilled`: the others end as in a crash. */
export const clusterImportSuite = (
  name: string,
  layout: ClusterLayout & { readonly isKilled?: boolean },
): Suite => ({
  name,
  programs: ['java', 'javac', 'mvn'],
  timeoutMs: 4 * CASE_WITHIN_MS,
  broker: null,
  async prepare() {
    await fetchJars(layout.jars);
    await compileJava('Moving');
  },
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), 'compat-moving-'));
    const check = (title: string, body: () => Promise<void>) => report.case(title, body, CASE_WITHIN_MS);
    const [more, print] = layout.usesZooKeeper
      ? [['more'], ['print']]
      : [
          ['more', 'secure'],
          ['print', 'settings'],
        ];
    try {
      const cluster = await RealCluster.create(layout, folder);
      const [first, second, lagging] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
      const expected = await cluster.whileKafkaRuns(layout.isKilled ? 'kill' : 'stop', async () => {
        await runSteps(cluster.bootstrap, 'write');
        await lagging.kafka.stop();
        const printed = await runSteps(cluster.bootstrap, ...more, ...print);
        if (layout.isKilled)
          await waitUntil("Kafka's checkpoint", () => [first, second].every(hasStoredDeletion));
        return printed;
      });
      const others = cluster.nodes.filter((node) => node !== lagging).flatMap((node) => node.directories);
      const directories = [...lagging.directories, ...others];
      const before = directories.map(checksums);

      await check('Kafka has a replica that is behind, and partitions in both log.dirs', async () => {
        assert(replicaSize(lagging) > 0 && replicaSize(lagging) < replicaSize(second));
        for (const path of first.directories)
          assert.match(readdirSync(path).join(), /__consumer_offsets|plain|txn/);
        assert.match(expected, /^plain-0 read_committed .* 16:more=v3@\d+\]/m);
        assert.match(expected, /^readers resume at 22$/m);
      });
      if (!layout.usesZooKeeper) {
        await check('the replica that is behind is not imported in place of the others', async () => {
          const named = [...lagging.directories, ...first.directories.slice(0, 1)];
          const controllers = cluster.nodes.slice(3).flatMap((node) => node.directories);
          await assert.rejects(
            pyralog('import', ...named, ...controllers, '--data-dir', join(folder, 'refused')),
            /there is no complete copy of/,
          );
        });
      }
      await check('a start with both log.dirs names the import command', () =>
        assert.rejects(
          pyralog('start', '--data-dir', first.directories.join()),
          /pyralog import \S+data \S+more/,
        ),
      );
      await check('one broker with all partitions returns the same', async () => {
        const merged = join(folder, 'merged');
        await pyralog('import', ...directories, '--data-dir', merged);
        const printed = await whilePyralogRuns(merged, ({ address }) =>
          runSteps(address, ...print, 'continue'),
        );
        assert.equal(printed, `${expected}continued at 8\n`);
      });
      await check('the same nodes return the same, also without broker 1', async () => {
        await pyralog('import', ...directories);
        await cluster.whilePyralogRuns(async () => {
          assert.equal(await runSteps(cluster.bootstrap, ...print), expected);
          await first.pyralog.stop();
          assert.equal(await runSteps(cluster.bootstrap, ...print), expected);
        });
        assert.deepEqual(directories.map(checksums), before);
      });
      if (!layout.hasDedicatedController) return;
      await check('Kafka serves an export of the cluster', async () => {
        const own = cluster.nodes.map((node) => node.directories[0]!);
        const kafka = await RealKafka.onExport(layout, folder, own);
        const printed = await kafka.whileRunning(() => runSteps(kafka.bootstrap, ...print, 'continue'));
        assert.equal(printed, `${expected}continued at 8\n`);
      });
      await check('the Kafka cluster still starts on its directories', async () => {
        assert.equal(
          await cluster.whileKafkaRuns('kill', () => runSteps(cluster.bootstrap, ...print)),
          expected,
        );
      });
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
});
