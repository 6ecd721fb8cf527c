import { firstUserText, parseFirstUser, parseFirstUsers } from '../../../src/config/first-users';

const problem = (text: string): string => {
  try {
    parseFirstUsers(text);
    return 'none';
  } catch (error) {
    return (error as Error).message;
  }
};

test('users are read as they are written', () => {
  const users = [
    { mechanism: 'SCRAM-SHA-256', name: 'ann', iterations: null, salt: null, password: 'a="b"]' },
    { mechanism: 'SCRAM-SHA-512', name: 'bob', iterations: 8192, salt: Buffer.of(1), password: Buffer.of(2) },
  ] as const;
  expect(parseFirstUsers(users.map(firstUserText).join(';'))).toEqual(users);
  expect(parseFirstUser(' SCRAM-SHA-256=[name=ann,password=a=b] ')).toMatchObject({ password: 'a=b' });
  expect(parseFirstUsers(' ')).toEqual([]);
});

test('an error omits any text that may be a password', () => {
  const texts = [
    'ann=secret',
    'SCRAM-SHA-1=[name=ann,password=secret]',
    'SCRAM-SHA-256=[name=ann,password=se,cret]',
    'SCRAM-SHA-256=[name=ann,password=se;cret]',
    'SCRAM-SHA-256=[password=secret]',
    'SCRAM-SHA-256=[name=ann]',
    'SCRAM-SHA-256=[name=ann,saltedpassword=c2VjcmV0]',
    'SCRAM-SHA-256=[name=ann,iterations=1,password=secret]',
    'SCRAM-SHA-256=[name=ann,iterations=many,password=secret]',
  ];
  expect(texts.map(problem)).toMatchInlineSnapshot(`
[
  "expected SCRAM-SHA-256=[name=NAME,password=SECRET], or the same with SCRAM-SHA-512",
  "expected SCRAM-SHA-256=[name=NAME,password=SECRET], or the same with SCRAM-SHA-512",
  "expected name, salt, iterations, password, saltedpassword, separated by commas",
  "expected SCRAM-SHA-256=[name=NAME,password=SECRET], or the same with SCRAM-SHA-512",
  "You must supply 'name' to add-scram",
  "You must supply one of 'password' or 'saltedpassword' to add-scram",
  "You must supply 'salt' with 'saltedpassword' to add-scram",
  "The 'iterations' value must be from 4096 to 16384",
  "The 'iterations' value must be from 4096 to 16384",
]
`);
});
