/** Uploads and views through a full disk, a restart, a change of leader and the loss of the quorum. */
import assert from 'node:assert/strict';
import { rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { maybeMount, unmount } from '../../tests/chaos/volumes';
import { ConsoleClient } from '../../tests/support/console-client';
import { Fleet } from '../../tests/support/fleet';
import { freePorts } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { startBroker, type Tab, temporaryFolder } from './browser';
import type { Case, Context } from './case';
import { paste } from './paste';
import { upload } from './write-cases';

const [MIB, VOLUME_MIB] = [1024 * 1024, 512];
const COUNT = 5_000;
const RECORDS = Array.from({ length: COUNT }, (_, at) => ({ key: `${at}`, value: 'v'.repeat(1_200) }));

async function assertEachOnce(address: string, topic: string): Promise<void> {
  const keys = (await paste(`pyralog consume ${topic} -e -f '%k\\n' -b ${address}`)).trim().split('\n');
  assert.deepEqual([keys.length, new Set(keys).size], [COUNT, COUNT]);
}

/** Presses Send until the upload is complete, as a user would while the cluster recovers. */
async function complete(tab: Tab): Promise<void> {
  const isDone = async (): Promise<boolean> => {
    await tab.counts(tab.page.locator('dialog [aria-busy=true]'), 0);
    if ((await tab.page.locator('dialog').count()) === 0) return true;
    await tab.click('Send');
    return false;
  };
  await waitUntil('the end of the upload', isDone, {
    timeoutMs: 120_000,
    intervalMs: 500,
    state: () => tab.page.locator('dialog').allInnerTexts(),
  });
  await tab.sees('.toast', 'Wrote 5,000 records');
}

async function startFleet({ defer }: Context) {
  const fleet = await Fleet.create({ size: 3, folder: temporaryFolder(), overrides: {}, isDirect: true });
  defer(() => fleet.end());
  await fleet.start(fleet.nodeIds);
  await fleet.serving();
  const first = fleet.nodeIds[0]!;
  const port = await fleet.adminPort(first);
  const api = new ConsoleClient(port);
  await api.call('topic/create', { topic: 't', partitions: 3, replicationFactor: 3 });
  return { api, fleet, address: fleet.address(first), url: `http://localhost:${port}/` };
}

export const outageCases: readonly Case[] = [
  {
    name: 'outage: after a disk has filled, Send and the advice of produce leave each record in the topic once',
    isSlow: true,
    needsMounts: true,
    timeoutMs: 400_000,
    async run({ defer, open }) {
      const [volume, input] = [temporaryFolder(), join(temporaryFolder(), 'input')];
      assert.ok(maybeMount(volume, VOLUME_MIB));
      const broker = await startBroker(
        [
          { topic: 'clicked', partitions: 3 },
          { topic: 'piped', partitions: 3 },
        ],
        [],
        volume,
      );
      defer(async () => unmount(volume));
      const filler = join(volume, 'filler');
      assert.throws(() => writeFileSync(filler, Buffer.alloc(VOLUME_MIB * MIB)), /ENOSPC/);
      truncateSync(filler, statSync(filler).size - 2 * MIB);
      const tab = await open(broker.url);
      await upload(tab, 'clicked', RECORDS);
      writeFileSync(input, RECORDS.map((record) => `${JSON.stringify(record)}\n`).join(''));
      const produce = (options: string) =>
        paste(`pyralog produce piped --json -b ${broker.address} ${options} < ${input} 2>&1 >/dev/null`);
      await tab.sees('dialog [role=alert]', /has confirmed \S+ of 5,000/);
      await tab.inspect('upload-full-disk');
      const failure = await produce('--timeout 2000').then(() => 'It has succeeded.', String);
      assert.match(failure, /again with .*--settle /);
      rmSync(filler);
      await complete(tab);
      await produce(/again with (.*)/.exec(failure)![1]!);
      for (const topic of ['clicked', 'piped']) await assertEachOnce(broker.address, topic);
    },
  },
  {
    name: 'outage: an upload whose broker is killed before it responds is completed after the restart',
    isSlow: true,
    async run({ open }) {
      const [folder, [port, adminPort]] = [temporaryFolder(), await freePorts(2)];
      const args = ['--port', `${port}`, '--admin-port', `${adminPort}`];
      const {
        address,
        process: first,
        url,
      } = await startBroker([{ topic: 't', partitions: 3 }], args, folder);
      const [tab, api] = [await open(url), new ConsoleClient(adminPort!)];
      await tab.page.route(
        '**/api/produce',
        async (route) => {
          route.fetch().catch(() => {});
          const hasBegun = async () =>
            (await api.call('topic', { topic: 't' })).partitions.some(({ endOffset }) => endOffset! > 0);
          await waitUntil('the first records', hasBegun, { intervalMs: 1 });
          await first.kill();
          await route.abort();
        },
        { times: 1 },
      );
      await upload(tab, 't', RECORDS);
      await tab.sees('dialog [role=alert]', 'may have been written');
      await startBroker([], args, folder);
      await complete(tab);
      await assertEachOnce(address, 't');
    },
  },
  {
    name: 'outage: an upload through a change of leader leaves each record once',
    isSlow: true,
    timeoutMs: 400_000,
    async run(context) {
      const { address, api, fleet, url } = await startFleet(context);
      const [, second, third] = fleet.nodeIds as [number, number, number];
      const tab = await context.open(url);
      // Records reach a log without being committed, unless the machine is very slow. Then the leaders change.
      await tab.page.route(
        '**/api/produce',
        async (route) => {
          for (const nodeId of [second, third]) fleet.pause(nodeId);
          await route.continue();
        },
        { times: 1 },
      );
      await upload(
        tab,
        't',
        RECORDS.map(({ key }) => ({ key, value: 'v' })),
      );
      await tab.sees('dialog [role=alert]', /of 5,000 records|may have been written/);
      await tab.inspect('upload-no-leader');
      for (const nodeId of [second, third]) fleet.resume(nodeId);
      const { partitions } = await api.call('topic', { topic: 't' });
      await fleet.kill([partitions.some(({ leader }) => leader === second) ? second : third]);
      await complete(tab);
      await assertEachOnce(address, 't');
    },
  },
  {
    name: 'outage: dead brokers never look in sync, the overview counts as cluster status does, and a user is added whole',
    isSlow: true,
    timeoutMs: 400_000,
    async run(context) {
      const { address, api, fleet, url } = await startFleet(context);
      const [, second, third] = fleet.nodeIds as [number, number, number];
      await paste(`pyralog group seek g --to start -t t -b ${address}`);
      const tab = await context.open(url);
      await fleet.kill([third]);
      const countOf = async () =>
        JSON.parse(await paste(`pyralog cluster status --json -b ${address}`)).underReplicated;
      await waitUntil('the count of cluster status', async () => (await countOf()) === 53, {
        state: countOf,
      });
      await tab.visit('overview');
      await tab.sees('.figures', 'Under-replicated 53');

      await fleet.kill([second]);
      await tab.visit('access/users');
      await tab.click('Add user');
      for (const label of ['User', 'Password', 'Repeat it']) await tab.fill(label, 'ann');
      await tab.click('Save');
      await tab.sees('dialog [role=alert]', /^(?!.*\.invalid).*may have been made/);
      await tab.discard();
      await tab.visit('topics/t/partitions');
      for (const row of [0, 1, 2])
        await tab.sees(tab.rows('Partitions').nth(row), `${second} out of sync`, `${third} out of sync`);
      await tab.visit('overview');
      await tab.sees('.problems', /3 partitions of t:.*50 partitions of __consumer_offsets:/);
      await tab.inspect('no-quorum');

      await fleet.start([second, third]);
      await fleet.serving();
      await waitUntil('a later change', () =>
        api.call('topic/create', { topic: 'later' }).then(Boolean, () => false),
      );
      const { users } = await api.call('users', {});
      assert.deepEqual(
        users.filter(({ mechanisms }) => mechanisms.length !== 2),
        [],
      );
    },
  },
];
