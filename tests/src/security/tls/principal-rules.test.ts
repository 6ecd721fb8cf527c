import { parsePrincipalRules } from '../../../../src/security/tls/principal-rules';

const name = 'CN=Alice,OU=ServiceUsers,O=Example,C=DE';

// The expected names are those of Kafka's SslPrincipalMapper.
test.each([
  ['DEFAULT', name],
  ['', null],
  ['RULE:^CN=(.*?),.*$/$1/', 'Alice'],
  ['RULE:^CN=(.*?),.*$/$1/L', 'alice'],
  ['RULE:^CN=(.*?),OU=(.*?),O=(.*?),C=(.*?)$/$1@$2/U', 'ALICE@SERVICEUSERS'],
  ['RULE:^CN=(.*?),OU=Admins.*$/$1/, RULE:^CN=(.*?),OU=ServiceUsers.*$/service-$1/,DEFAULT', 'service-Alice'],
  ['RULE:^CN=(.*?),.*$/$1$2/', 'Alice$2'],
  ['RULE:^CN=(.*?),.*$/$12/', 'Alice2'],
  [String.raw`RULE:^CN=(.*?),.*$/a\/\$1/`, 'a/$1'],
  ['RULE:.*/x/', 'xx'],
  [`RULE:^CN=(?<user>[^,]+),.*$/\${user}/`, 'Alice'],
  [String.raw`RULE:(?i)^cn=(\p{Alnum}+),.*$/$1/`, 'Alice'],
  ['RULE:^UID=(.*)$/$1/', null],
])('%s', (rules, expected) => {
  expect(parsePrincipalRules(rules)(name)).toBe(expected);
});

test.each([
  'default',
  'RULE:^CN=(.*)$',
  'RULE:a/b/X',
  'RULE:(/b/',
  'RULE:CN=.*/$1/',
  String.raw`RULE:\X+/a/`,
])('refuses %s', (rules) => {
  expect(() => parsePrincipalRules(rules)).toThrow();
});
