/**
 * `npm run chaos -- upgrade [--from COMMIT] [--except COMMIT,COMMIT]`: for each earlier release in
 * docs/internals/releasing.md, replaces its three brokers with this build one by one, rolls back, and upgrades again,
 * while producers write and a group reads. Then it enables the new features, moves a replica, and starts a mirror. After
 * that, a release that lacks one of these features must be rejected with the reason, and any other must still join.
 * From 0.3.0 on, a compacted topic under transactional load takes half of each disk (as root; otherwise the disks have
 * no limit). `cluster verify` compares all replicas after the upgrade.
 * The releases are built from the history of this repository.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { runOk } from '../../compat-tests/process';
import { alterConfigs, ResourceType } from '../../src/client/admin/configs';
import {
  describeLayout,
  electPreferredLeaders,
  reassign,
  upgradeFeatures,
} from '../../src/client/admin/membership';
import { createTopics } from '../../src/client/admin/topics';
import type { Cluster } from '../../src/client/cluster';
import { METADATA_VERSION, servesMoves } from '../../src/metadata/features';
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
import { endOffsetOf, TABLE, TABLE_CONFIGS, TableLoad } from './table-load';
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

/** Release 0.1.0 has no mirrors, and lacks a level of `metadata.version` or `share.version`. */
const lacksFeatures = ({ version }: EarlierRelease): boolean => version === '0.1.0';

/** Older releases run without the table, to save time. */
const hasTable = ({ version }: EarlierRelease): boolean => !['0.1.0', '0.2.0'].includes(version);

/**
 * Updates the table while a broker is down, and then lets the follower lead.
 *
 * @param forcesCopy  The follower runs 0.3.0, which compacts these updates at once. It leads only after it has.
 */
async function updateWithout(
  nodeId: number,
  table: TableLoad,
  fleet: Fleet,
  forcesCopy: boolean,
): Promise<void> {
  const cluster = clusterAt(fleet.addresses);
  const missedOffset = await endOffsetOf(cluster);
  const partition = async () => (await persist(() => cluster.describe([TABLE]))).topics[0]!.partitions[0]!;
  const { leaderId, replicas } = await partition();
  const nextId = replicas.find((id) => id !== nodeId && id !== leaderId)!;
  const logger = { type: ResourceType.brokerLogger, name: `${nextId}` };
  await persist(() => alterConfigs(cluster, logger, [{ operation: 'set', key: 'cleaner', value: 'DEBUG' }]));
  await table.update(MISSED_MIB);
  const hasCompacted = (): boolean =>
    [...fleet.logTail(nextId, 1_000).matchAll(/table-0 is compacted up to offset (\d+)/g)].some(
      ([, offset]) => Number(offset) > missedOffset,
    );
  if (forcesCopy) await until(`broker ${nextId} to compact the table`, hasCompacted);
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
  const table = hasTable(release) ? new TableLoad(fleet.addresses, TABLE_MIB) : null;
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
  const startMirror = (via: Cluster): Promise<void> => defineMirror(via, 'old', definition);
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
      // Only in the last upgrade: the earlier release cannot rebuild the table on such a disk.
      if (table !== null && step >= RESTARTS.length - BROKERS)
        await updateWithout(nodeId, table, fleet, release.version === '0.3.0' && upgraded.size === 1);
      await fleet.start([nodeId]);
      await create(`step-${step}`);
      assert.equal(await health.whole(STEP_TIMEOUT_MS), null);
      await waitForProgress();
      console.log(`  this build runs on brokers [${[...upgraded].sort()}]`);
      if (lacksFeatures(release) && upgraded.size === BROKERS - 1) {
        const newer = clusterAt(fleet.address([...upgraded][0]!));
        await assert.rejects(
          persist(() => upgradeFeatures(newer)),
          /INVALID_UPDATE_VERSION/,
        );
        await assert.rejects(
          persist(() => startMirror(newer)),
          /cluster upgrade|INVALID_REQUEST/,
        );
        await newer.close();
      }
    }
  };
  const moveReplica = async (): Promise<void> => {
    const move = () => persist(() => reassign(cluster, 'stream', 0, [3, 1]));
    if (!servesMoves(new Map([[METADATA_VERSION, release.metadataLevel]])))
      await assert.rejects(move(), /pyralog cluster upgrade/);
    await persist(() => upgradeFeatures(cluster));
    await move();
    await until('the reassignment to finish', async () =>
      (await describeLayout(cluster)).partitions.some(
        ({ index, name, replicas }) => name === 'stream' && index === 0 && replicas.join() === '3,1',
      ),
    );
  };
  const downgradeWithMirror = async (): Promise<void> => {
    await persist(() => startMirror(cluster));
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
    if (!lacksFeatures(release)) {
      assert.equal(await health.whole(STEP_TIMEOUT_MS), null);
      const earlier = clusterAt(fleet.address(2));
      assert.deepEqual(await persist(() => listMirrors(earlier)), ['old']);
      return earlier.close();
    }
    await until(
      'the earlier release to report its rejection',
      () => fleet.countOf('Broker 2 runs an older release', 2) > 0,
    );
  };
  const operate = async (): Promise<void> => {
    await waitForProgress();
    await restartAll();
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
  await downgradeWithMirror();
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
  const directories = hasTable(release) ? fleet.nodeIds.map((nodeId) => fleet.directory(nodeId)) : [];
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
