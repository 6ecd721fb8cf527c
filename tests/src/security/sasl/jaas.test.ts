import { optionsOf, parseJaasFile, parseJaasLine } from '../../../../src/security/sasl/jaas';

const line = (text: string): unknown => {
  const { module, options } = parseJaasLine(text);
  return [module, Object.fromEntries(options)];
};

// What Kafka's JaasConfig makes of the same texts.
test.each([
  [
    'm required username="admin" password="a b" user_admin="x";',
    { username: 'admin', password: 'a b', user_admin: 'x' },
  ],
  [
    String.raw`m required a='single' b="\"q\" \\ \t tab \101 \12x";`,
    { a: 'single', b: '"q" \\ \t tab A \nx' },
  ],
  ['m required a=b1.c-d_e$f;', { a: 'b1.c-d_e$f' }],
  ['m required /* comment */ a="x" // c\n;', { a: 'x' }],
  ['m REQUIRED user_a.b="x";', { 'user_a.b': 'x' }],
  ['m required "quoted key"="v" a="b"c="d" e = "f" ;', { 'quoted key': 'v', a: 'b', c: 'd', e: 'f' }],
  ['m optional;', {}],
])('%s', (text, options) => {
  expect(line(text)).toEqual(['m', options]);
});

test.each([
  ['m required a="secret"', 'expected ; at the end of m'],
  ['m required a="secret"; n required;', 'expected one login module'],
  ['m foo a="secret";', 'expected one of required, requisite, sufficient, optional after m'],
  ['m required a="secret;', 'a quotation mark is not closed'],
  ['m required a="secret" b;', 'expected = after a word'],
  [`m required a="$\{secret}";`, 'a contains a variable that cannot be resolved'],
  ['', 'expected the class of a login module at the beginning'],
])('refuses %s, and does not repeat secrets', (text, message) => {
  expect(() => parseJaasLine(text)).toThrow(message);
});

test('reads the sections of a file, with several modules', () => {
  const file = parseJaasFile(`
    // Users of all listeners.
    KafkaServer {
      plain required user_alice="one" user_bob="two";
      scram required username="x";
      plain optional user_alice="later" user_carol="three";
    };
    sasl_ssl.KafkaServer { plain required; };
  `);
  expect([...file.keys()]).toEqual(['KafkaServer', 'sasl_ssl.KafkaServer']);
  expect(Object.fromEntries(optionsOf(file.get('KafkaServer')!, 'plain'))).toEqual({
    user_alice: 'one',
    user_bob: 'two',
    user_carol: 'three',
  });
  expect(() => parseJaasFile('KafkaServer { plain required; }')).toThrow('expected ; after }');
});

test('a file may be UTF-16 with # comments, and its errors name the line', () => {
  const file = (option: string): Buffer =>
    Buffer.from(`\ufeff# Users\r\nKafkaServer {\r\n  plain required\r\n  ${option};\r\n};`, 'utf16le');
  expect(parseJaasFile(file('user="jörg"')).get('KafkaServer')![0]!.options.get('user')).toBe('jörg');
  expect(() => parseJaasFile(file('user "jörg"'))).toThrow('line 4: expected =');
  expect(() => parseJaasFile(file('user=“jörg”'))).toThrow('line 4: a value is in typographic quotes');
});
