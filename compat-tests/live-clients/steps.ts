/** The columns of the matrix. After each step, every application must receive the records that are sent next. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { SeededRandom } from '../../tests/sim/random';
import type { Scenario } from './scenario';

export interface Step {
  readonly name: string;
  readonly needsCluster?: boolean;
  run(scenario: Scenario, random: SeededRandom): Promise<unknown>;
}

/** How many records of each partition a restore loses. With none, the consumers' positions remain valid. */
const LOST_COUNTS = [0, 3];
/** How many are written next. With more than were lost, those positions look valid again. */
const REFILL_COUNTS = [1, 5];
/** Clients then have commits waiting, and regard their sessions as expired. */
const LONG_OUTAGE_MS = 50_000;

/** Faults that every client is meant to retry. */
const FAULTS = [
  { api: 'Fetch', error: 'NOT_LEADER_OR_FOLLOWER' },
  { api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER' },
  { api: 'Produce', delay: '200ms' },
  { api: 'Produce', loseAnswer: true },
];

interface Recovery {
  save(): Promise<unknown>;
  /** Runs while the brokers are down, and returns the output of its command. */
  repair(): Promise<string>;
}

async function loseCluster(
  scenario: Scenario,
  random: SeededRandom,
  { repair, save }: Recovery,
): Promise<void> {
  const backlogs = await scenario.saveWithBacklog(save, random.pick(LOST_COUNTS));
  await scenario.brokers.kill();
  assert.match(await repair(), /may get records twice.*without a group/s);
  await scenario.brokers.start();
  await scenario.sendAfterLoss(random.pick(REFILL_COUNTS));
  await scenario.expectAgain(backlogs);
}

function restoreBackup(scenario: Scenario, random: SeededRandom, outageMs: number): Promise<void> {
  const { brokers } = scenario;
  const backup = join(brokers.options.folder, 'backup');
  rmSync(backup, { recursive: true, force: true });
  return loseCluster(scenario, random, {
    save: () => brokers.pyralog('cluster', 'backup', backup, '-b', brokers.bootstrap),
    async repair() {
      await delay(outageMs);
      brokers.wipe();
      return brokers.pyralog('cluster', 'restore', backup, brokers.dataDirectory);
    },
  });
}

export const STEPS: readonly Step[] = [
  { name: 'reset', run: ({ brokers }) => brokers.control('reset') },
  {
    // As before and after a test that sends nothing.
    name: 'reset-twice',
    async run({ brokers }) {
      await brokers.control('reset');
      await brokers.control('reset');
    },
  },
  {
    // Beyond the session timeout, the poll interval, and the expiry of producer ids.
    name: 'advance',
    run: (scenario, random) => scenario.advance(random.pick(['1m', '1h', '25h'])),
  },
  {
    name: 'freeze',
    async run(scenario) {
      await scenario.brokers.control('freeze');
      await scenario.sendAndReceive();
      await scenario.advance('1m');
      await scenario.sendAndReceive();
      await scenario.brokers.control('resume');
      await scenario.brokers.control('reset-clock');
    },
  },
  {
    // The oldest snapshot is from before the applications started.
    name: 'restore',
    async run(scenario, random) {
      const { brokers } = scenario;
      await brokers.snapshot('recent');
      await scenario.sendAndReceive();
      scenario.allowRepeats();
      await brokers.control('restore', { name: random.pick([...brokers.snapshots]) });
    },
  },
  {
    name: 'restore-backlog',
    async run(scenario, random) {
      const { brokers } = scenario;
      const backlogs = await scenario.saveWithBacklog(
        () => brokers.snapshot('backlog'),
        random.pick(LOST_COUNTS),
      );
      await brokers.control('restore', { name: 'backlog' });
      await scenario.sendAndReceive(random.pick(REFILL_COUNTS));
      await scenario.expectAgain(backlogs);
    },
  },
  { name: 'cluster-restore', run: (scenario, random) => restoreBackup(scenario, random, 0) },
  { name: 'long-outage', run: (scenario, random) => restoreBackup(scenario, random, LONG_OUTAGE_MS) },
  {
    // The survivor was down while the backlog was consumed.
    name: 'cluster-recover',
    needsCluster: true,
    run(scenario, random) {
      const { brokers } = scenario;
      const survivor = random.pick(brokers.nodeIds);
      const lost = brokers.nodeIds.filter((nodeId) => nodeId !== survivor);
      const directory = join(brokers.dataDirectory, String(survivor));
      return loseCluster(scenario, random, {
        save: () => brokers.control('stop-node', { node: survivor }),
        repair() {
          for (const nodeId of lost) brokers.wipe(nodeId);
          return brokers.pyralog('cluster', 'recover', directory, '--lost', lost.join(), '--yes');
        },
      });
    },
  },
  {
    name: 'restart-node',
    async run(scenario, random) {
      const { brokers } = scenario;
      const node = random.pick(brokers.nodeIds);
      await brokers.control('stop-node', { node });
      if (brokers.nodeIds.length > 1) await scenario.sendAndReceive();
      await brokers.control('start-node', { node });
      await scenario.sendAndReceive();
      // franz-go gives up its partitions without a commit when it cannot reach its coordinator.
      if (brokers.allWarnings.some((warning) => /^stop-node .*may get records twice/.test(warning)))
        scenario.allowRepeats();
    },
  },
  {
    name: 'fault',
    async run(scenario, random) {
      const { brokers, timeoutMs } = scenario;
      const fault = random.pick(FAULTS);
      await scenario.forAll(async (application) => {
        const { client, name } = application;
        const api = fault.api === 'Fetch' && client.protocol === 'share' ? 'Produce' : fault.api;
        const { id } = await brokers.control<{ id: number }>('fault', {
          ...fault,
          api,
          topic: name,
          times: 1,
        });
        await scenario.expect(application, [scenario.send(application, 'own')]);
        await brokers.control('wait-for-fault', { id, timeout: timeoutMs });
      });
      await brokers.control('faults');
      await brokers.control('remove-fault');
    },
  },
  {
    name: 'clean-logs',
    async run({ brokers }) {
      await brokers.control('apply-retention');
      await brokers.control('compact', { topic: '__consumer_offsets' });
    },
  },
  {
    name: 'records',
    async run(scenario, random) {
      const { brokers, timeoutMs } = scenario;
      for (const command of ['begin-setup', 'release-setup'])
        await brokers.control(command, { name: 'empty' });
      for (const command of ['end-setup', 'begin-test']) await brokers.control(command);
      await scenario.forAll(async (application) => {
        const [topic, value] = [application.name, `sent-${random.between(0, 1_000_000)}`];
        await brokers.control('send', { topic, key: value, value });
        await scenario.expect(application, [value]);
        const contains = scenario.send(application, 'own');
        await brokers.control('wait-for-records', { topic, contains, timeout: timeoutMs });
        await scenario.expect(application, [contains]);
      });
    },
  },
  {
    name: 'inspect',
    async run(scenario) {
      const { brokers } = scenario;
      await brokers.control('record');
      await scenario.sendAndReceive();
      const { recording } = await brokers.control<{ recording: { api: string }[] }>('recorded');
      // The other requests would write the records again, or act in the name of a member.
      await brokers.control('replay', { recording: recording.filter(({ api }) => api === 'Metadata') });
      for (const command of ['time', 'status', 'snapshots', 'explain']) await brokers.control(command);
      await scenario.waitForGroups('wait-for-zero-lag');
    },
  },
];
