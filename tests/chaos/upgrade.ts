/**
 * `npm run chaos -- upgrade`: three brokers of the last release are exchanged for this build one by one, back again, and
 * forward once more, while producers write and a group reads. Then the new features are turned on. The release is
 * built from the history of this repository.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describeLayout, reassign, upgradeFeatures } from '../../src/client/membership';
import { createTopics } from '../../src/client/topics';
import { buildOf, LAST_RELEASE } from '../support/earlier-build';
import { Fleet } from '../support/fleet';
import { clusterAt, persist, readBack, runMember, write } from './clients';
import { Health } from './health';
import { Ledger } from './ledger';

const PARTITIONS = 6;
const WITHIN_MS = 60_000;

async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + WITHIN_MS; !(await isDone()); await delay(50))
    assert(performance.now() < endMs, `not within ${WITHIN_MS} ms: ${what}`);
}

async function run(fleet: Fleet, upgraded: Set<number>): Promise<void> {
  await fleet.start(fleet.nodeIds);
  const health = new Health(fleet);
  const cluster = clusterAt(fleet.addresses);
  const create = async (name: string): Promise<void> => {
    const topic = { name, partitions: PARTITIONS, replicationFactor: 3, configs: [] };
    await until(`${name} is created`, async () => {
      const { error } = (await persist(() => createTopics(cluster, [topic])))[0]!;
      return error === null || error.code === 'TOPIC_ALREADY_EXISTS';
    });
  };
  await create('stream');
  let isOver = false;
  const ledger = new Ledger(PARTITIONS);
  const load = { bootstrap: fleet.addresses, topic: 'stream', ledger, isOver: () => isOver };
  const writers = ledger.acknowledged.map((_, partition) =>
    write(load, partition, { acks: -1, batchRecords: 20, recordsPerS: 400 }),
  );
  const goesOn = (): Promise<void> => {
    const before = [...ledger.acknowledged];
    return until('the group commits new records', () =>
      before.every((count, at) => ledger.committed[at]! > count),
    );
  };
  const change = async (): Promise<void> => {
    await goesOn();
    for (const [step, nodeId] of [1, 2, 3, 1, 2, 3, 3, 2, 1].entries()) {
      await fleet.stop([nodeId]);
      if (!upgraded.delete(nodeId)) upgraded.add(nodeId);
      await fleet.start([nodeId]);
      await create(`step-${step}`);
      assert.equal(await health.whole(WITHIN_MS), null);
      await goesOn();
      console.log(`this build runs on [${[...upgraded].sort()}]`);
      if (upgraded.size !== 2) continue;
      const newer = clusterAt(fleet.address([...upgraded][0]!));
      await assert.rejects(
        persist(() => upgradeFeatures(newer)),
        /INVALID_UPDATE_VERSION/,
      );
      await newer.close();
    }
    await assert.rejects(
      persist(() => reassign(cluster, 'stream', 0, [3, 1])),
      /pyralog cluster upgrade/,
    );
    await persist(() => upgradeFeatures(cluster));
    await persist(() => reassign(cluster, 'stream', 0, [3, 1]));
    await until('the move ends', async () =>
      (await persist(() => describeLayout(cluster))).partitions.some(
        ({ replicas }) => replicas.join() === '3,1',
      ),
    );
    await goesOn();
    isOver = true;
  };
  await Promise.all([...writers, runMember(load, 'readers'), change()]);
  const { acknowledged, duplicated, lost, reordered } = ledger.judge(await readBack(load));
  console.log(`${acknowledged} acknowledged, ${lost} lost, ${duplicated} duplicated, ${reordered} reordered`);
  assert.deepEqual([lost, duplicated, reordered, ledger.violations], [0, 0, 0, []]);
}

async function main(): Promise<number> {
  const released = await buildOf(LAST_RELEASE);
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-upgrade-'));
  const upgraded = new Set<number>();
  const programOf = (nodeId: number): string => (upgraded.has(nodeId) ? 'dist/pyralog.js' : released);
  const fleet = new Fleet({
    size: 3,
    folder,
    port: 21_100,
    overrides: { 'offsets.topic.num.partitions': '4' },
    programOf,
  });
  try {
    await run(fleet, upgraded);
    return 0;
  } catch (error) {
    console.error(error, ...fleet.nodeIds.map((nodeId) => `\n${nodeId}: ${fleet.logTail(nodeId, 10)}`));
    return 1;
  } finally {
    await fleet.end();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

// After a failure the clients would retry for ever.
void main().then((code) => process.exit(code));
