// Recovered metadata may not know that one replica of a pair went on alone.

import type { SimulatedNode } from '../brokers/node';
import { runScript, type Script } from './preset';

const script: Script = {
  scenario: {
    layout: { name: 'one voter', roles: ['broker,controller', 'broker', 'broker'], staticVoters: [1] },
    episodes: [],
    isFounderLate: false,
    isFounderRestored: false,
  },
  async run(remedies) {
    const [controller, stale, ahead] = remedies.nodes as [SimulatedNode, SimulatedNode, SimulatedNode];
    await remedies.createTopic([stale, ahead]);
    await remedies.settle('a new topic');
    await stale.stop(false);
    // Simulated time, in which the other replica gets the permit and acknowledges records.
    await remedies.scene.pause(2_000);
    await remedies.recover([controller], ahead);
    await remedies.settle('the recovery');
  },
};

test('after a recovery, the stale replica of a pair does not lead before the other one is back', async () => {
  const { failure, lines } = await runScript(1, script);
  expect(failure).toBeNull();
  expect(lines.join('\n')).toMatch(/node 2 +recovers: __cluster_metadata-0 kept/);
}, 120_000);
