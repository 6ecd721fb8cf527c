import { hostOf } from '../../../../src/security/authorizer/hosts';
import { RuleBook } from '../../../../src/security/authorizer/rules';
import { ruleOf } from '../../../support/acls';

const codes: Readonly<Record<string, number>> = { read: 3, write: 4, describe: 8 };

/** What alice may do, as `read topic orders`. */
function check(rules: readonly string[], ...requests: readonly string[]): unknown[] {
  const book = new RuleBook(
    rules.map(ruleOf).map(({ resourcePatternType: patternType, ...rule }) => ({ ...rule, patternType })),
  );
  const client = { principal: 'User:alice', host: '192.0.2.1' };
  return requests.map((request) => {
    const [operation, name] = request.split(' ') as [string, string];
    return name === '?'
      ? book.allowsAny(client, codes[operation]!, 2)
      : (book.decide(client, codes[operation]!, 2, name)?.isAllowed ?? null);
  });
}

test('a rule for a name, for a prefix and for all', () => {
  expect(check(['allow alice read topic a'], 'read a', 'read ab', 'write a')).toEqual([true, null, false]);
  expect(check(['allow alice read topic ab*'], 'read ab', 'read abc', 'read a')).toEqual([true, true, null]);
  expect(check(['allow alice read topic *'], 'read a', 'read b')).toEqual([true, true]);
  expect(check(['allow * read topic a'], 'read a')).toEqual([true]);
});

test('what is denied stays denied, and a rule for others denies', () => {
  const some = ['allow alice all topic a*', 'deny * write topic ab', 'allow carol read topic b'];
  expect(check(some, 'write a', 'write ab', 'read ab', 'read b')).toEqual([true, false, true, false]);
});

test('who may read may describe; who may not read may still describe', () => {
  expect(check(['allow alice read topic a'], 'describe a')).toEqual([true]);
  expect(check(['allow alice describe topic a', 'deny alice read topic a'], 'describe a', 'read a')).toEqual([
    true,
    false,
  ]);
});

test('a permission on some topic counts unless a deny rule covers all of it', () => {
  expect(check([], 'write ?')).toEqual([false]);
  expect(check(['allow alice write topic a'], 'write ?')).toEqual([true]);
  expect(check(['allow alice write topic a', 'deny alice write topic a'], 'write ?')).toEqual([false]);
  expect(check(['allow alice write topic ab*', 'deny * write topic a*'], 'write ?')).toEqual([false]);
  expect(check(['allow alice write topic *', 'deny alice write topic a'], 'write ?')).toEqual([true]);
  expect(check(['allow alice write topic a', 'deny * all topic *'], 'write ?')).toEqual([false]);
});

test('an ACL with a host applies only to clients at that address', () => {
  const rule = { ...ruleOf('allow alice read topic a'), patternType: 3 };
  const client = { principal: 'User:alice', host: '192.0.2.1' };
  const decided = (host: string): boolean =>
    new RuleBook([{ ...rule, host }]).decide(client, 3, 2, 'a')!.isAllowed;
  expect([decided('192.0.2.1'), decided('192.0.2.2')]).toEqual([true, false]);
  expect([hostOf('192.0.2.1'), hostOf('::1'), hostOf('fe80::0a:1%eth0')]).toEqual([
    '192.0.2.1',
    '0:0:0:0:0:0:0:1',
    'fe80:0:0:0:0:0:a:1',
  ]);
});

const withHost = (text: string, host: string) => {
  const { resourcePatternType: patternType, ...rule } = ruleOf(text);
  return { ...rule, patternType, host };
};
const aliceAt = (address: string) => ({ principal: 'User:alice', host: hostOf(address) });

test.each([
  [
    '10.0.0.0/8',
    ['10.0.0.0', '10.255.255.255', '::ffff:10.1.2.3'],
    ['9.255.255.255', '11.0.0.0', '::10.0.0.1'],
  ],
  ['200.1.2.77/31', ['200.1.2.76', '200.1.2.77'], ['200.1.2.78']],
  ['0.0.0.0/0', ['255.255.255.255', '::ffff:7f00:1'], ['::1']],
  ['::/0', ['::1', 'fe80::1%eth0'], ['127.0.0.1', '::ffff:127.0.0.1']],
  ['2001:DB8::5/33', ['2001:db8:7fff::1'], ['2001:db8:8000::']],
  ['10.0.0.0/99', [], ['10.0.0.0']],
  ['', [], ['10.0.0.0']],
])('ALLOW and DENY for the host "%s" apply to %j and not to %j', (host, inside, outside) => {
  const allowing = new RuleBook([withHost('allow alice write topic a', host)]);
  const denying = new RuleBook([
    withHost('allow * write topic a', '*'),
    withHost('deny * all topic a*', host),
  ]);
  for (const address of [...inside, ...outside]) {
    const [client, isInside] = [aliceAt(address), inside.includes(address)];
    const results = [allowing, denying].flatMap((book) => [
      book.decide(client, 4, 2, 'a')!.isAllowed,
      book.allowsAny(client, 4, 2),
    ]);
    expect([address, ...results]).toEqual([address, isInside, isInside, !isInside, !isInside]);
  }
});

test('removing a rule keeps an equivalent one, and removing the last leaves the resource without rules', () => {
  const rules = ['10.0.0.0/8', '10.9.9.9/8'].map((host) => withHost('allow alice read topic a*', host));
  const book = new RuleBook(rules);
  const client = aliceAt('10.0.0.1');
  expect(book.decide(client, 3, 2, 'ab')?.rule).toBe(rules[0]);
  book.remove(rules[0]!);
  expect(book.decide(client, 3, 2, 'ab')?.rule).toBe(rules[1]);
  book.remove(rules[1]!);
  expect([book.decide(client, 3, 2, 'ab'), book.allowsAny(client, 3, 2)]).toEqual([null, false]);
});
