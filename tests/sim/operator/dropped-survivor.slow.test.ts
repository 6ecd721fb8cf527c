// The only surviving replica has dropped its log. That must not keep the rest of the cluster from being recovered.
import { runScript, type Script } from './preset';

const both = 'broker,controller';

const script: Script = {
  scenario: {
    layout: { name: 'three voters', roles: [both, both, both], staticVoters: [1, 2, 3] },
    episodes: [],
    isFounderLate: false,
    isFounderRestored: false,
  },
  async run(remedies) {
    const [survivor, ...lost] = remedies.nodes;
    const name = await remedies.createTopic([...lost, survivor!]);
    await remedies.settle('a new topic');
    await remedies.scene.pause(500);
    await remedies.stopAll(lost, false);
    const replica = survivor!.broker!.upkeep.replicas().find(({ topicName }) => topicName === name)!;
    const { lastIndex, lastTerm } = replica.log;
    await new Promise<unknown>((resolve) =>
      replica.dropLog({ index: lastIndex, term: lastTerm }, () => resolve(null)),
    );
    await remedies.recover(lost);
    await remedies.settle('the recovery');
  },
};

test('a recovery reports a dropped log as gone, and its partition can be abandoned', async () => {
  const { failure, lines } = await runScript(1, script);
  expect(failure).toBeNull();
  expect(lines.join('\n')).toMatch(/recovers: .*t4-0 gone/);
}, 120_000);
