import { NO_FLOORS } from '../../../../src/host/id-floors';
import { rewindsOfBrokers, withoutCompaction } from '../../../../src/migration/backup/hold';
import { withReportingCluster } from '../../../support/reporting-cluster';

const HELD = { isHeld: true, compactedTopics: [], floors: NO_FLOORS };
const NOT_HELD = { ...HELD, isHeld: false };

afterEach(() => jest.restoreAllMocks());

test.each([
  ['holds', [HELD, HELD], 'begin work renew end', '2 brokers'],
  ['responds late', [undefined, HELD, HELD], 'begin begin work renew end', '2 brokers'],
  ['never responds', [], 'begin begin end', 'Broker 1 does not respond'],
  ['denies the request', [null], 'begin end', 'needs ClusterAction'],
  ['has too many holds', [NOT_HELD], 'begin end', 'Too many backups'],
  ['loses the hold', [HELD, NOT_HELD], 'begin work renew end', 'Broker 1 restarted'],
  ['denies the renewal', [HELD, null], 'begin work renew end', 'Broker 1 restarted'],
])('one of two brokers %s', async (_name, reports, expectedSteps, expected) => {
  const steps: string[] = [];
  let count = 0;
  // The second request exceeds the timeout of 30 s.
  jest.spyOn(performance, 'now').mockImplementation(() => count * 20_000);
  const result = await withReportingCluster(
    (nodeId, { action }) => {
      if (nodeId === 0) return HELD;
      steps.push(action!);
      return reports[count++];
    },
    (cluster) =>
      withoutCompaction(cluster, async (brokers) => {
        steps.push('work');
        return `${brokers.length} brokers`;
      }).catch(String),
  );
  expect(result).toContain(expected);
  expect(steps.join(' ')).toBe(expectedSteps);
});

test('only brokers that have gone back in time identify a history', () => {
  expect(rewindsOfBrokers([HELD, { ...HELD, floors: { ...NO_FLOORS, producerId: 7 } }])).toEqual([7]);
});

test('the hold is renewed during the work, and not after it', async () => {
  const [started, cleared] = [jest.spyOn(globalThis, 'setInterval'), jest.spyOn(globalThis, 'clearInterval')];
  const actions: unknown[] = [];
  await withReportingCluster(
    (nodeId, { action }) => {
      if (nodeId === 0) actions.push(action);
      return HELD;
    },
    (cluster) => withoutCompaction(cluster, async () => (started.mock.lastCall![0] as () => unknown)()),
  );
  expect(actions).toEqual(['begin', 'renew', 'renew', 'end']);
  expect(cleared).toHaveBeenCalledWith(started.mock.results.at(-1)!.value);
});
