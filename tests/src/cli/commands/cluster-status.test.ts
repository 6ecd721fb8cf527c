import { type ClusterState, runOnCluster } from './scripted-cluster';

test.each<[ClusterState, RegExp[]]>([
  [{ racks: 'abca' }, []],
  [{ racks: 'aabc' }, [/^The metadata quorum would not survive the loss of a rack/]],
  [{ racks: 'abc-' }, [/^These brokers have no broker.rack.*: 3$/]],
  [{ racks: 'abc-', down: [3] }, []],
  [{ racks: 'abc', voters: [9] }, []],
])('the status of a cluster with %j has the warnings %s', async (state, warnings) => {
  const expected = warnings.map((warning) => expect.stringMatching(warning));
  const lines = (await runOnCluster('status', state)).trim().split('\n');
  expect(lines.filter((line) => !/^(?:NODE| *\d)/.test(line))).toEqual(expected);
  const { quorumWarning, rackWarning } = JSON.parse(await runOnCluster('status --json', state));
  expect([quorumWarning, rackWarning].filter((warning) => warning !== undefined)).toEqual(expected);
});

test.each([
  [['other'], false],
  [['other', 'shared-rack'], true],
])('for the problems %j, the status suggests balancing: %s', async (problems, expected) => {
  expect((await runOnCluster('status', { problems })).includes('run: pyralog cluster balance')).toBe(
    expected,
  );
});

test('the status names the links that cannot be opened', async () => {
  const fault = { fromId: 0, toId: 1, suspectIds: [1], message: 'Node 0 cannot open a link to node 1: why' };
  const state = { reports: { 'link-faults': [[fault]] } };
  expect(await runOnCluster('status', state)).toContain(`\n${fault.message}\n`);
  expect(JSON.parse(await runOnCluster('status --json', state)).linkFaults).toEqual([fault]);
});
