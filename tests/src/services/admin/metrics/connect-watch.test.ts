import { connectFamilies } from '../../../../../src/services/admin/metrics/connect-metrics';
import { type CheckConnect, ConnectWatch } from '../../../../../src/services/admin/metrics/connect-watch';
import { expositionOf } from '../../../../../src/services/admin/metrics/exposition';
import { checkConnect } from '../../../../../src/services/console/server/connect-check';
import { SimulatedConsole } from '../../console/server/simulated-console';
import { readScrape, scrape, sumOf } from '../scrape';

async function start(nodeCount = 1) {
  const simulated = await new SimulatedConsole(nodeCount, {
    'log.cleanup.policy': 'compact',
    'offsets.topic.replication.factor': `${nodeCount}`,
    'group.initial.rebalance.delay.ms': '0',
  }).start();
  const { cluster, commands } = simulated;
  const command = (name: string, target: string, rest: string) =>
    cluster.until(commands[name]!(target, rest));
  const checks: ReturnType<CheckConnect>[] = [];
  const faults: CheckConnect[] = [];
  const warnings: unknown[] = [];
  const watch = new ConnectWatch(
    (broker, known) => checks[checks.push((faults.shift() ?? checkConnect)(broker, known)) - 1]!,
    { warn: (message: unknown) => void warnings.push(message) },
  );
  /** The series that are not 0. */
  const seriesAfter = async (ms: number) => {
    await cluster.pass(ms);
    let isDone = false;
    void watch.refresh([cluster.broker(1)]).then(() => {
      isDone = true;
    });
    // The client of the check takes its turns on the real event loop.
    while (!isDone) {
      await new Promise(setImmediate);
      await cluster.pass(1);
    }
    return readScrape([...expositionOf(connectFamilies(watch.health))].join(''))
      .samples.filter(({ value }) => value !== 0)
      .map(
        ({ labels, name }) =>
          `${labels.connector ?? 'connect'} ${labels.reason ?? name.replace(/^pyralog_[a-z]+_/, '')}`,
      );
  };
  const setState = async (topic: string, name: string, state: string, worker = 'a:1') => {
    for (const key of [`connector-${name}`, `task-${name}-0`])
      await command('put', topic, `status-${key} ${JSON.stringify({ state, worker_id: worker })}`);
  };
  return { checks, cluster, command, faults, seriesAfter, setState, warnings };
}

test('other topics are read at most once, and those with unusual names only once a worker runs', async () => {
  const { checks, command, seriesAfter, setState } = await start();
  await command('create', 'one', '[[1]]');
  for (const state of ['FAILED', 'PAUSED', 'RUNNING', 'UNASSIGNED']) await setState('one', state, state);
  await setState('one', 'gone', 'RUNNING', 'b:1');
  expect([await seriesAfter(0), checks.length]).toEqual([[], 0]);
  await command('create', 'order.status', '[[1]]');
  await command('put', 'order.status', '7 paid');
  expect([await seriesAfter(5_000), await seriesAfter(5_000), checks.length]).toEqual([[], [], 1]);
  await command('worker', 'workers', 'http://a:1/');
  expect((await seriesAfter(5_000)).filter((series) => !series.endsWith(' tasks'))).toEqual([
    'connect check_complete',
    'connect workers',
    'FAILED failed',
    'UNASSIGNED unassigned',
    'gone worker-lost',
    'PAUSED paused',
    'RUNNING running_tasks',
  ]);
});

test('a check that fails or hangs keeps the last result, and marks it', async () => {
  const { command, faults, seriesAfter, setState, warnings } = await start();
  const stale = ['shop failed', 'shop tasks'];
  const fresh = ['connect check_complete', ...stale];
  await command('create', 'status', '[[1]]');
  await setState('status', 'shop', 'FAILED');
  expect(await seriesAfter(0)).toEqual(fresh);
  faults.push(() => Promise.reject(new Error('no leader')));
  for (const expected of [fresh, stale, stale, fresh]) expect(await seriesAfter(3_000)).toEqual(expected);
  faults.push(() => new Promise(() => {}));
  for (const expected of [fresh, fresh, stale, stale]) expect(await seriesAfter(30_000)).toEqual(expected);
  expect(warnings).toEqual([expect.stringContaining('no leader'), expect.stringContaining('60000 ms')]);
});

test.each([2, 3])(
  'the problems of connectors stay while broker %d of three dies',
  async (nodeId) => {
    const { cluster, command, seriesAfter, setState } = await start(3);
    await command('create', 'status', '[[2,3,1]]');
    await command('worker', 'workers', 'http://a:1/');
    await setState('status', 'shop', 'FAILED');
    await setState('status', 'gone', 'RUNNING', 'b:1');
    const expected = ['gone worker-lost', 'shop failed'];
    expect(await seriesAfter(0)).toEqual(expect.arrayContaining(['connect check_complete', ...expected]));
    await cluster.pass(5_000);
    cluster.crash(nodeId);
    for (const ms of [0, 5_000, 5_000, 5_000])
      expect(await seriesAfter(ms)).toEqual(expect.arrayContaining(expected));
    await setState('status', 'shop', 'RUNNING');
    await seriesAfter(6_000);
    expect(await seriesAfter(6_000)).toEqual(
      expect.arrayContaining(['connect check_complete', 'shop running_tasks']),
    );
  },
  60_000,
);

test('a partial result replaces a complete one after a minute', async () => {
  const { command, faults, seriesAfter, setState } = await start();
  await command('create', 'status', '[[1]]');
  await setState('status', 'shop', 'FAILED');
  await seriesAfter(0);
  for (const expected of [['shop failed', 'shop tasks'], ['connect workers']]) {
    faults.push(async () => ({ connectors: [], workerCount: 1, isComplete: false }));
    expect(await seriesAfter(40_000)).toEqual(expected);
  }
});

test('warnings are counted for ever, and rebalances for five minutes', async () => {
  const { cluster, command } = await start();
  for (const level of ['info', 'warn', 'warn'])
    for (const kind of ['size-cap', 'rebalance'])
      await command('event', level, JSON.stringify({ kind, group: 'g', message: 'm' }));
  const counts = () =>
    ['pyralog_warnings_total', 'pyralog_consumergroup_recent_rebalances'].map((name) =>
      sumOf([scrape(cluster.broker(1))], name),
    );
  expect(counts()).toEqual([2, 3]);
  await cluster.pass(301_000);
  expect(counts()).toEqual([2, 0]);
});
