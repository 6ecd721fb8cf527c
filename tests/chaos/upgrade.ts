/**
 * `npm run chaos -- upgrade [--from COMMIT] [--except COMMIT,COMMIT]`: for each earlier release in
 * docs/internals/releasing.md, replaces its three brokers with this build while producers write and a group reads. Those of
 * the last release are replaced one by one, rolled back, and upgraded again, while a compacted topic under transactional
 * load takes half of each disk (as root; otherwise the disks have no limit). An older release must refuse that with the
 * remedy, and is upgraded by a full stop. Then a replica is moved, and `cluster verify` compares all replicas.
 * The releases are built from the history of this repository.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { runOk } from '../../compat-tests/process';
import {
  describeLayout,
  electPreferredLeaders,
  reassign,
  upgradeFeatures,
} from '../../src/client/admin/membership';
import { createTopics } from '../../src/client/admin/topics';
import type { Cluster } from '../../src/client/cluster';
import { defineMirror, listMirrors } from '../../src/migration/mirror/admin/control';
import { buildOf, MissingCommitError } from '../support/earlier-build';
import { Fleet } from '../support/fleet';
import { freePorts } from '../support/ports';
import { type EarlierRelease, earlierReleases } from '../support/releases';
import { selectByName } from '../support/selection';
import { waitUntil } from '../support/wait';
import { clusterAt, persist, readBack, runMember, write } from './clients';
import { Health } from './health';
import { Ledger } from './ledger';
import { TABLE, TABLE_CONFIGS, TableLoad } from './table-load';
import { maybeMount, unmount } from './volumes';

const BROKERS = 3;
const PARTITIONS = 6;
/** Each restart switches a broker to the other build: upgrade, rollback, upgrade. */
const RESTARTS = [1, 2, 3, 1, 2, 3, 3, 2, 1] as const;
const DISK_MIB = 128;
const TABLE_MIB = DISK_MIB / 2;
/** What a broker misses while it is upgraded. It is enough to make a compaction due. */
const MISSED_MIB = 5;
const LOG_LINES = 40;
// Both limits only end a run that hangs.
const STEP_TIMEOUT_MS = 180_000;
const RUN_TIMEOUT_MS = 600_000;

const until = (description: string, check: () => boolean | Promise<boolean>): Promise<boolean> =>
  waitUntil(description, check, { timeoutMs: STEP_TIMEOUT_MS, intervalMs: 50 });

const isLast = ({ commit }: EarlierRelease): boolean => commit === earlierReleases().at(-1)!.commit;

/** Updates the table while a broker is down, and then lets the follower lead. */
async function updateWithout(nodeId: number, table: TableLoad, fleet: Fleet): Promise<void> {
  const cluster = clusterAt(fleet.addresses);
  const partition = async () => (await persist(() => cluster.describe([TABLE]))).topics[0]!.partitions[0]!;
  const { leaderId, replicas } = await partition();
  const nextId = replicas.find((id) => id !== nodeId && id !== leaderId)!;
  await table.update(MISSED_MIB);
  await persist(() => reassign(cluster, TABLE, 0, [nextId, ...replicas.filter((id) => id !== nextId)]));
  await until(`broker ${nextId} to lead the table`, async () => {
    await persist(() => electPreferredLeaders(cluster));
    return (await partition()).leaderId === nextId;
  });
  await cluster.close();
}

async function checkTable(table: TableLoad, fleet: Fleet, cluster: Cluster): Promise<void> {
  await table.check(cluster);
  const count = (text: string): number => fleet.nodeIds.reduce((sum, id) => sum + fleet.countOf(text, id), 0);
  const { aborted, committed, failed } = table.counts;
  console.log(
    `  transactions: ${committed} committed, ${aborted} aborted, ${failed} repeated after an error`,
  );
  console.log(
    `  table: ${count(`${TABLE}-0 is rebuilt`)} copies begun, ${count(`${TABLE}-0 has dropped`)} logs dropped`,
  );
  assert.equal(count('ENOSPC'), 0, 'a disk was full');
}

/** @param upgraded  The brokers that `fleet` starts with this build. */
async function upgradeUnderLoad(release: EarlierRelease, fleet: Fleet, upgraded: Set<number>): Promise<void> {
  await fleet.start(fleet.nodeIds);
  const health = new Health(fleet);
  const cluster = clusterAt(fleet.addresses);
  const create = async (name: string): Promise<void> => {
    const layout =
      name === TABLE ? { partitions: 1, configs: TABLE_CONFIGS } : { partitions: PARTITIONS, configs: [] };
    const topic = { name, replicationFactor: BROKERS, ...layout };
    await until(`the creation of topic ${name}`, async () => {
      const { error } = (await persist(() => createTopics(cluster, [topic])))[0]!;
      return error === null || error.code === 'TOPIC_ALREADY_EXISTS';
    });
  };
  await create('stream');
  const table = isLast(release) ? new TableLoad(fleet.addresses, TABLE_MIB) : null;
  if (table !== null) await create(TABLE);
  await table?.update(TABLE_MIB);
  let isOver = false;
  const ledger = new Ledger(PARTITIONS);
  const load = { bootstrap: fleet.addresses, topic: 'stream', ledger, isOver: () => isOver };
  // These records stay on the small disks, so a run on a loaded machine must not write too many.
  const writers = ledger.acknowledged.map((_, partition) =>
    write(load, partition, { acks: -1, batchRecords: 10, recordsPerS: 200 }),
  );
  const definition = new Map([
    ['bootstrap.servers', fleet.addresses],
    ['topics', 'none-*'],
  ]);
  const waitForProgress = async (): Promise<void> => {
    const before = [...ledger.acknowledged];
    await until('the group to commit new records', () =>
      before.every((count, partition) => ledger.committed[partition]! > count),
    );
  };
  const restartAll = async (): Promise<void> => {
    for (const [step, nodeId] of RESTARTS.entries()) {
      await fleet.stop([nodeId]);
      if (!upgraded.delete(nodeId)) upgraded.add(nodeId);
      // Only in the last upgrade, to save time.
      if (table !== null && step >= RESTARTS.length - BROKERS) await updateWithout(nodeId, table, fleet);
      await fleet.start([nodeId]);
      await create(`step-${step}`);
      assert.equal(await health.whole(STEP_TIMEOUT_MS), null);
      await waitForProgress();
      console.log(`  this build runs on brokers [${[...upgraded].sort()}]`);
    }
  };
  const stopAll = async (): Promise<void> => {
    await fleet.stop([1]);
    upgraded.add(1);
    await fleet.start([1]);
    await until('the remedy in the log', () => fleet.countOf('too far apart for a rolling upgrade', 1) > 0);
    await waitForProgress();
    // Broker 1 is still starting, so it cannot stop gracefully.
    await fleet.kill([1]);
    await fleet.stop([2, 3]);
    for (const nodeId of fleet.nodeIds) upgraded.add(nodeId);
    await fleet.start(fleet.nodeIds);
    assert.equal(await health.whole(STEP_TIMEOUT_MS), null);
  };
  const moveReplica = async (): Promise<void> => {
    await persist(() => reassign(cluster, 'stream', 0, [3, 1]));
    await persist(() => upgradeFeatures(cluster));
    await until('the reassignment to finish', async () =>
      (await describeLayout(cluster)).partitions.some(
        ({ index, name, replicas }) => name === 'stream' && index === 0 && replicas.join() === '3,1',
      ),
    );
  };
  const downgradeWithMirror = async (): Promise<void> => {
    await persist(() => defineMirror(cluster, 'old', definition));
    await until('every broker to have the mirror', async () => {
      const brokers = fleet.nodeIds.map((nodeId) => clusterAt(fleet.address(nodeId)));
      const lists = await Promise.all(
        brokers.map((broker) => listMirrors(broker).finally(() => broker.close())),
      );
      return lists.every((names) => names.length === 1);
    });
    await fleet.stop([2]);
    upgraded.delete(2);
    await fleet.start([2]);
    assert.equal(await health.whole(STEP_TIMEOUT_MS), null);
    const earlier = clusterAt(fleet.address(2));
    assert.deepEqual(await persist(() => listMirrors(earlier)), ['old']);
    await earlier.close();
  };
  const operate = async (): Promise<void> => {
    await waitForProgress();
    await (isLast(release) ? restartAll() : stopAll());
    await moveReplica();
    await waitForProgress();
    isOver = true;
  };
  await Promise.all([...writers, runMember(load, 'readers'), table?.run(load.isOver), operate()]);
  const { acknowledged, duplicated, lost, reordered } = ledger.check(await readBack(load));
  console.log(
    `  ${acknowledged} acknowledged, ${lost} lost, ${duplicated} duplicated, ${reordered} reordered`,
  );
  assert.deepEqual(
    { lost, duplicated, reordered, violations: ledger.violations },
    { lost: 0, duplicated: 0, reordered: 0, violations: [] },
  );
  if (table !== null) await checkTable(table, fleet, cluster);
  const verify = ['dist/pyralog.js', 'cluster', 'verify', '-b', fleet.addresses, '--timeout', '60000'];
  console.log(`  ${(await runOk(process.execPath, verify, { timeoutMs: STEP_TIMEOUT_MS })).trim()}`);
  if (isLast(release)) await downgradeWithMirror();
  await health.close();
  await cluster.close();
}

/** The releases whose upgrade could not be checked on small disks. */
let skipped = 0;

async function testUpgrade(release: EarlierRelease): Promise<void> {
  const earlierProgram = await buildOf(release.commit);
  const [port] = await freePorts(BROKERS * (BROKERS + 2));
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-upgrade-'));
  const upgraded = new Set<number>();
  const started = new Set<number>();
  const fleet = new Fleet({
    size: BROKERS,
    folder,
    port: port!,
    overrides: {
      'offsets.topic.num.partitions': '4',
      'transaction.state.log.num.partitions': '4',
      'log.cleaner.backoff.ms': '100',
    },
    programOf: (nodeId) => {
      started.add(nodeId);
      return upgraded.has(nodeId) ? 'dist/pyralog.js' : earlierProgram;
    },
  });
  const directories = isLast(release) ? fleet.nodeIds.map((nodeId) => fleet.directory(nodeId)) : [];
  for (const directory of directories) mkdirSync(directory);
  const volumes = directories.filter((directory) => maybeMount(directory, DISK_MIB));
  if (volumes.length < directories.length) {
    skipped++;
    console.log('  skipped the limit on the disks: only root may mount small ones');
  }
  try {
    const timeout = delay(RUN_TIMEOUT_MS).then(() => assert.fail(`timed out after ${RUN_TIMEOUT_MS} ms`));
    await Promise.race([upgradeUnderLoad(release, fleet, upgraded), timeout]);
  } catch (error) {
    for (const nodeId of started) {
      const build = upgraded.has(nodeId) ? 'this build' : release.commit;
      console.log(`--- log of broker ${nodeId} (now ${build})\n${fleet.logTail(nodeId, LOG_LINES)}`);
    }
    throw error;
  } finally {
    await fleet.end();
    for (const volume of volumes) unmount(volume);
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

function chooseReleases(): readonly EarlierRelease[] {
  const { from, except } = parseArgs({
    options: { from: { type: 'string' }, except: { type: 'string' } },
  }).values;
  const releases = new Map(earlierReleases().map((release) => [release.commit, release]));
  const abbreviate = (hash: string): string =>
    [...releases.keys()].find((commit) => hash.startsWith(commit)) ?? hash;
  return selectByName(releases, from === undefined ? [] : [abbreviate(from)], except);
}

async function main(): Promise<number> {
  const releases = chooseReleases();
  let failed = 0;
  for (const release of releases) {
    const name = `upgrade from ${release.version} (${release.commit})`;
    console.log(name);
    try {
      await testUpgrade(release);
      console.log(`ok ${name}`);
    } catch (error) {
      failed++;
      console.log(`not ok ${name}:`, error instanceof MissingCommitError ? error.message : error);
    }
  }
  console.log(`upgrade: ${releases.length - failed} passed, ${failed} failed, ${skipped} skipped`);
  return failed === 0 ? 0 : 1;
}

// After a failure the clients retry forever, so exit explicitly, once the output has been written.
main().then(
  (code) => process.stdout.write('', () => process.exit(code)),
  (error: Error) => {
    console.error(error.message);
    process.exit(2);
  },
);
