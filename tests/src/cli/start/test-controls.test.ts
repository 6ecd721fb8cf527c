import { hasLiveClients, isOpenToAll, withTestControls } from '../../../../src/cli/start/test-controls';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { lineLogger } from '../../../support/fixtures';

const parse = (testControls: string | undefined, variable?: string) =>
  withTestControls({ override: [], testControls }, { PYRALOG_TEST_CONTROLS: variable });

test.each([
  [undefined, undefined, undefined],
  [undefined, '', undefined],
  [undefined, 'false', undefined],
  [undefined, 'TRUE', 'token'],
  [undefined, 'all', 'all'],
  ['', 'all', ''],
])('the option %j and the variable %j give the scope %j', (option, variable, scope) => {
  expect(parse(option, variable).testControls).toBe(scope);
});

test('a file after --test-controls is the properties file', () => {
  expect(parse('package.json')).toMatchObject({ config: 'package.json', testControls: '' });
});

test('an unknown scope is rejected with the valid ones', () => {
  expect(() => parse('everyone')).toThrow('--test-controls everyone: expected no value, loopback or all');
  expect(() => parse(undefined, 'yes')).toThrow(
    'PYRALOG_TEST_CONTROLS=yes: expected true, loopback, all or false',
  );
});

test('other machines need admin.token, unless the scope is all', () => {
  const log: string[] = [];
  const isOpen = (scope: string, settings = {}) =>
    isOpenToAll(scope, defaultBrokerConfig(settings), lineLogger(log));
  expect([isOpen(''), isOpen('token', { 'admin.token': 'secret' })]).toEqual([false, true]);
  expect(() => isOpen('token')).toThrow('PYRALOG_TEST_CONTROLS=true needs admin.token');
  expect(log).toEqual([]);
  expect(isOpen('all')).toBe(true);
  expect(log).toEqual([expect.stringContaining('Anyone who reaches the admin port')]);
});

test('--live-clients overrides its variable, and needs the test controls', () => {
  const isOn = (liveClients?: boolean, variable?: string) =>
    hasLiveClients({ override: [], testControls: '', liveClients }, { PYRALOG_LIVE_CLIENTS: variable });
  expect([isOn(), isOn(true), isOn(undefined, 'TRUE'), isOn(false, 'true')]).toEqual([
    false,
    true,
    true,
    false,
  ]);
  expect(() => isOn(undefined, 'yes')).toThrow('expected true or false');
  expect(() => hasLiveClients({ override: [], liveClients: true }, {})).toThrow('needs --test-controls');
});

test('the error for the variable of live clients names the variable of the test controls', () => {
  expect(() => hasLiveClients({ override: [] }, { PYRALOG_LIVE_CLIENTS: ' true ' })).toThrow(
    'PYRALOG_LIVE_CLIENTS needs PYRALOG_TEST_CONTROLS',
  );
  expect(hasLiveClients({ override: [] }, {})).toBe(false);
});
