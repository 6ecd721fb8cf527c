import { dirname } from 'node:path/posix';
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import { loseEnd } from '../disk/lost-ends';
import { Episodes } from './episodes';
import { runOperator, type Script } from './run';

const script: Script = {
  plan: {
    layout: { name: 'one voter', roles: ['broker,controller', 'broker', 'broker'], staticVoters: [1] },
    episodes: [],
    isFounderLate: false,
    isFounderRestored: false,
  },
  async run(site, remedies, records) {
    // With many logs, the cluster serves long before the scan has ended.
    for (let count = 0; count < 10; count++) await remedies.createTopic(site.servers);
    await remedies.settle('new topics');
    // After a clean shutdown, the journal cannot restore the segments.
    await site.stopAll(site.servers, true);
    await site.startInAnyOrder(site.servers);
    await remedies.settle('a restart');
    const isEverywhere = (path: string): boolean =>
      site.servers.every(({ machine }) =>
        machine.disk.files().some(([other]) => dirname(other) === dirname(path)),
      );
    await new Episodes(site, records, remedies).lostEnd((disk) => {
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
    const { failure, lines } = await runOperator(seed, script);
    expect(failure).toBeNull();
    expect(lines.join('\n')).toMatch(/\.data at byte \d+/);
  },
  120_000,
);

test('a topic whose only replica has a cut segment is reported, and can be deleted', async () => {
  const { counts, failure } = await runOperator(1, {
    ...script,
    async run(site, remedies, records) {
      const names: string[] = [];
      for (const server of site.servers) names.push(await remedies.createTopic([server]));
      await remedies.settle('new topics');
      const ids = remedies.topics.filter(({ name }) => names.includes(name)).map(({ id }) => id);
      await site.stopAll(site.servers, true);
      await site.startInAnyOrder(site.servers);
      await remedies.settle('a restart');
      await new Episodes(site, records, remedies).lostEnd((disk) => {
        const [path] = disk
          .files()
          .find(([one]) => one.endsWith('.data') && ids.some((id) => one.includes(id)))!;
        loseEnd(disk, path, 54, 'cut');
        return `${path} is cut`;
      });
    },
  });
  expect(failure).toBeNull();
  expect(counts['quarantined topics']).toBe(1);
});
