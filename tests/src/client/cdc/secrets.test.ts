import { publicConfig, withoutSecrets } from '../../../../src/client/cdc/secrets';

test.each([
  ['connector.class', 'io.debezium.Postgres', true],
  ['table.include.list', 'public.people', true],
  ['database.password', 'hunter22', false],
  ['database.password', ['$', '{file:/secrets:password}'].join(''), true],
  ['connection.url', 'jdbc:postgresql://db?password=x', false],
  ['mongodb.connection.string', 'mongodb://u:p@db', false],
  ['producer.override.sasl.jaas.config', 'Module required password="x";', false],
  ['secret.mode', 'x', false],
  ['an.unknown.setting', 'x', false],
  ['an.unknown.setting', 'true', true],
])('%s=%s is shown: %s', (key, value, isShown) => {
  expect(publicConfig({ [key]: value })).toEqual({ [key]: isShown ? value : null });
});

test.each([
  ['wrong password hunter22, or hunter', 'wrong password [hidden], or [hidden]'],
  ['cannot open mongodb://u:p@db/x', 'cannot open mongodb://[hidden]@db/x'],
  ['jdbc:x://db?user=u&password=p&ssl=1', 'jdbc:x://db?user=u&password=[hidden]&ssl=1'],
  ['Module required password="a b";', 'Module required password=[hidden];'],
  ['no driver for thin:scott/tiger@db', 'no driver for [hidden]'],
  ['at io.postgresql: user "postgres"', 'at io.postgresql: user "[hidden]"'],
  ['[hi', '[hidden]'],
  ['table people is missing', 'table people is missing'],
])('the trace "%s" is shown as "%s"', (trace, expected) => {
  const config = {
    'api.key': 'hunter',
    'db.pass': 'hunter22',
    'connection.url': 'thin:scott/tiger@db',
    'database.user': 'postgres',
    'table.include.list': 'people',
    // These occur in the replacement.
    token1: '[hi',
    token2: 'dde',
  };
  expect(withoutSecrets(trace, config)).toBe(expected);
});

test('credentials are removed from a setting that is shown', () => {
  expect(publicConfig({ file: '/x?sig=abc' })).toEqual({ file: '/x?sig=[hidden]' });
});
