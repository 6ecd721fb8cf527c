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
  expect(parsePrincipalRules(rules, true)(name)).toBe(expected);
});

test.each([
  [String.raw`RULE:.*?\b(\p{L}+)\b,.*/$1/`, 'CN=Zoë Müller,O=x'],
  ['RULE:(.).(.*)/$2$1/', '😀=😀é'],
  ['RULE:(a)|(ab)|b*/<$1$2>/', 'ab'],
  ['RULE:(?=(C))(?:x|(.))++/$0$1/', 'CN'],
])('bounded and unbounded rules agree on %s', (rules, subject) => {
  const expected = parsePrincipalRules(rules)(subject);
  expect(expected).not.toBeNull();
  expect(parsePrincipalRules(rules, true)(subject)).toBe(expected);
});

test.each([
  ['while matching', 'RULE:(?:.+)+!/x/'],
  ['while replacing', 'RULE:C|(?<=C)(?:.+)+!|.*/x/'],
  ['on any text', `RULE:${'(?:|)'.repeat(60)}!/x/`],
  ['with a large result', `RULE:.*/${'$0'.repeat(10_000)}/`],
])('bounded rules give up %s', (_, rules) => {
  expect(() => parsePrincipalRules(rules, true)(name)).toThrow('too many steps');
});

test('rules may be separated by line breaks after commas, but not by line breaks alone', () => {
  expect(parsePrincipalRules('\n RULE:x/y/ ,\n\n DEFAULT ,')(name)).toBe(name);
  expect(() => parsePrincipalRules(`RULE:x/y/${' '.repeat(30_000)}\nDEFAULT`)).toThrow('is not a rule');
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
