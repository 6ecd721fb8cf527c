import { dirname } from 'node:path/posix';
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import { loseEnd } from '../disk/lost-ends';
import { runScript, type Script } from './preset';

const script: Script = {
  scenario: {
    layout: { name: 'one voter', roles: ['broker,controller', 'broker', 'broker'], staticVoters: [1] },
    episodes: [],
    isFounderLate: false,
    isFounderRestored: false,
  },
  async run(remedies, episodes) {
    // With many logs, the cluster serves long before the scan has ended.
    for (let count = 0; count < 10; count++) await remedies.createTopic(remedies.nodes);
    await remedies.settle('new topics');
    // After a clean shutdown, the journal cannot restore the segments.
    await remedies.stopAll(remedies.nodes, true);
    await remedies.startInAnyOrder(remedies.nodes);
    await remedies.settle('a restart');
    const isEverywhere = (path: string): boolean =>
      remedies.nodes.every(({ machine }) =>
        machine.disk.files().some(([other]) => dirname(other) === dirname(path)),
      );
    await episodes.lostEnd((disk) => {
      const [path] = disk
        .files()
        .findLast(([one]) => one.endsWith('.data') && !one.includes(METADATA_TOPIC_ID) && isEverywhere(one))!;
      loseEnd(disk, path, 54, 'cut');
      return `${path} is cut`;
    });
  },
};

test.each([4, 5, 6])(
  'a cut segment is found and replaced after the start (seed %i)',
  async (seed) => {
    const { failure, lines } = await runScript(seed, script);
    expect(failure).toBeNull();
    expect(lines.join('\n')).toMatch(/\.data at byte \d+/);
  },
  120_000,
);

test('a topic whose only replica has a cut segment is reported, and can be deleted', async () => {
  const { counts, failure } = await runScript(1, {
    ...script,
    async run(remedies, episodes) {
      const names: string[] = [];
      for (const node of remedies.nodes) names.push(await remedies.createTopic([node]));
      await remedies.settle('new topics');
      const ids = remedies.topics.filter(({ name }) => names.includes(name)).map(({ id }) => id);
      await remedies.stopAll(remedies.nodes, true);
      await remedies.startInAnyOrder(remedies.nodes);
      await remedies.settle('a restart');
      await episodes.lostEnd((disk) => {
        const [path] = disk
          .files()
          .find(([one]) => one.endsWith('.data') && ids.some((id) => one.includes(id)))!;
        loseEnd(disk, path, 54, 'cut');
        return `${path} is cut`;
      });
    },
  });
  expect(failure).toBeNull();
  expect(counts).toMatchObject({ 'quarantined topics': 1 });
});
