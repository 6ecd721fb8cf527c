import { logLevelOf } from '../../../../src/cli/start/log-level';

test.each([
  { name: 'defaults to INFO', option: undefined, variable: undefined, level: 'INFO' },
  { name: 'ignores an empty variable', option: undefined, variable: '', level: 'INFO' },
  { name: 'comes from the variable, in any case', option: undefined, variable: 'Warn', level: 'WARN' },
  { name: 'prefers the option to the variable', option: 'debug', variable: 'warn', level: 'DEBUG' },
])('the log level $name', ({ option, variable, level }) => {
  expect(logLevelOf(option, { PYRALOG_LOG_LEVEL: variable })).toBe(level);
});

test('an unknown level in the variable is rejected with the name of the variable', () => {
  expect(() => logLevelOf(undefined, { PYRALOG_LOG_LEVEL: 'loud' })).toThrow(
    'PYRALOG_LOG_LEVEL=loud: expected trace, debug, info, warn or error',
  );
});
