import {
  isHangupIgnored,
  isRunByNpm,
  ParentWatch,
  StopRequests,
} from '../../../../src/cli/start/stop-signals';

test('a signal that comes twice at once is one request; a later one ends the process at once', () => {
  const requests = new StopRequests();
  expect(requests.isStopping).toBe(false);
  expect(requests.decide(1_000)).toBe('stop');
  expect(requests.isStopping).toBe(true);
  expect(requests.decide(1_001)).toBe('repeated');
  expect(requests.decide(1_499)).toBe('repeated');
  expect(requests.decide(1_500)).toBe('end');
});

test.each(['signal', 'event'] as const)(
  'a late event does not abort a graceful stop that a %s began',
  (source) => {
    const requests = new StopRequests();
    expect(requests.decide(1_000, source)).toBe('stop');
    expect(requests.decide(9_000, 'event')).toBe('repeated');
    expect(requests.decide(9_001, 'signal')).toBe('end');
  },
);

const launch = { program: '/usr/bin/node', parentStatus: '', standardInput: '' };

test.each([
  ['a shell', launch, false],
  ['nohup', { ...launch, program: '/usr/bin/nohup' }, true],
  ['a shell that does not set `_`', { ...launch, program: undefined }, false],
  [
    'a shell that ignores SIGHUP',
    { ...launch, parentStatus: 'Name:\tsh\nSigIgn:\t0000000000000001\n' },
    true,
  ],
  [
    'a shell that ignores SIGINT',
    { ...launch, parentStatus: 'Name:\tsh\nSigIgn:\t0000000000000002\n' },
    false,
  ],
  ['nohup on a terminal', { ...launch, standardInput: 'pos:\t0\nflags:\t0100001\nmnt_id:\t1\n' }, true],
  ['a terminal', { ...launch, standardInput: 'pos:\t0\nflags:\t02\nmnt_id:\t1\n' }, false],
  ['a file as input', { ...launch, standardInput: 'pos:\t0\nflags:\t0100000\nmnt_id:\t1\n' }, false],
])('started by %s', (_, info, isIgnored) => {
  expect(isHangupIgnored(info)).toBe(isIgnored);
});

test.each([
  ['pyralog', true],
  ["'pyralog'", true],
  ['pyralog start --port 9192', true],
  ['node dist/pyralog.js start', true],
  ['node node_modules/pyralog/dist/pyralog.js start', true],
  ['pyralog start & jest', false],
  ['pyralog start > log 2>&1 &', false],
  ['pyralog start; jest', false],
  ['./broker.sh', false],
  [undefined, false],
])('the script of npm is the broker: %s', (script, isBroker) => {
  expect(isRunByNpm(script)).toBe(isBroker);
});

test('a parent has ended when two looks find another one', () => {
  const watch = new ParentWatch(7);
  expect([7, 7, 1, 1].map((parentId) => watch.hasEnded(parentId))).toEqual([false, false, false, true]);
});
