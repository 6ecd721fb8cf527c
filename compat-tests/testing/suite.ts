import assert from 'node:assert/strict';
import { freePort } from '../../tests/support/ports';
import { startBroker } from '../broker';
import { run, runOk } from '../process';
import type { Suite } from '../suite';

/** How librdkafka reacts to injected faults. */
export const testingSuite: Suite = {
  name: 'testing',
  expectedProblems: {
    'offset-out-of-range': 'it injects that error',
    'topic-authorization-failed': 'it injects that error',
  },
  programs: ['kcat'],
  timeoutMs: 240_000,
  prepare: async () => {},
  run: async ({ report }) => {
    const adminPort = await freePort();
    const broker = await startBroker(['--admin-port', String(adminPort), '--test-controls']);
    const fault = async (api: string, error: string, times: number): Promise<void> => {
      const body = JSON.stringify({ api, error, times });
      const response = await fetch(`http://127.0.0.1:${adminPort}/test/fault`, { method: 'POST', body });
      if (!response.ok) throw new Error(await response.text());
    };

    await report.case(
      'librdkafka sends again after an error that passes, and reports one that stays',
      async () => {
        const args = ['-b', broker.bootstrap, '-P', '-t', 'orders'];
        await fault('Produce', 'NOT_LEADER_OR_FOLLOWER', 2);
        await runOk('kcat', args, { input: 'two shirts\n' });
        await fault('Produce', 'TOPIC_AUTHORIZATION_FAILED', 1);
        const { stderr } = await run('kcat', args, { input: 'two shirts\n' });
        assert.match(stderr, /Topic authorization failed/);
      },
    );
    await report.case('librdkafka begins anew when its offset is out of range', async () => {
      const args = ['-b', broker.bootstrap, '-t', 'resets'];
      await runOk('kcat', [...args, '-P'], { input: 'first\nsecond\n' });
      await fault('Fetch', 'OFFSET_OUT_OF_RANGE', 1);
      const reading = ['-C', '-o', '1', '-e', '-q', '-X', 'auto.offset.reset=earliest'];
      assert.equal(await runOk('kcat', [...args, ...reading]), 'first\nsecond\n');
    });
    await report.case('the broker stops in order', async () => {
      const problem = await broker.stop();
      if (problem !== null) throw new Error(problem);
    });
  },
};
