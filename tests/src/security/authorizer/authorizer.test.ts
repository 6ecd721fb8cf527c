import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { type Authorizer, authorizerOf } from '../../../../src/security/authorizer/authorizer';
import type { AclRule } from '../../../../src/security/authorizer/rules';
import { type Principal, thisBroker } from '../../../../src/security/principal';
import { authorizerSettings, ruleOf } from '../../../support/acls';
import { lineLogger } from '../../../support/fixtures';

const READ = 3;
const TOPIC = 2;

function made(
  settings: Record<string, string>,
  lines: string[] = [],
  rules: () => ReadonlyMap<string, AclRule> = () => new Map(),
): Authorizer | null {
  const config = defaultBrokerConfig({ ...authorizerSettings, ...settings });
  return authorizerOf({ config, logger: lineLogger(lines), rules });
}

const user = (name: string): Principal => ({ type: 'User', name });
const mayRead = (authorizer: Authorizer | null, principal: Principal): boolean =>
  authorizer!.permissionsOf({ principal, remoteAddress: '::1', request: 'Fetch' }).may(READ, TOPIC, 'orders');

test('super users and the broker itself may do everything, others what a rule allows', () => {
  const lines: string[] = [];
  let rules = new Map<string, AclRule>();
  const authorizer = made({ 'super.users': 'User:CN=admin,O=x; User:bob' }, lines, () => rules);
  expect([user('CN=admin,O=x'), user('bob'), thisBroker].map((one) => mayRead(authorizer, one))).toEqual([
    true,
    true,
    true,
  ]);
  // A name is not enough to be the broker.
  expect([user('alice'), { ...thisBroker }].map((one) => mayRead(authorizer, one))).toEqual([false, false]);
  expect(lines[0]).toBe(
    'info Principal = User:alice is Denied operation = READ from host = 0:0:0:0:0:0:0:1 on resource = Topic:LITERAL:orders for request = Fetch based on rule DefaultDeny',
  );
  rules = new Map([['one', { ...ruleOf('allow alice read topic orders'), patternType: 3 }]]);
  expect(mayRead(authorizer, user('alice'))).toBe(true);
});

test('a cached permission allows nothing else, and ends with its ACL', () => {
  const [WRITE, GROUP] = [4, 3];
  const only = (text: string) => new Map([['one', { ...ruleOf(text), patternType: 3 }]]);
  let rules = only('allow alice read topic orders');
  const { may } = made({}, [], () => rules)!.permissionsOf({
    principal: user('alice'),
    remoteAddress: '::1',
    request: 'Fetch',
  });
  const twice = () =>
    [0, 1].map(() =>
      [
        may(READ, TOPIC, 'orders'),
        may(WRITE, TOPIC, 'orders'),
        may(READ, GROUP, 'orders'),
        may(READ, TOPIC, 'other'),
      ]
        .map(Number)
        .join(''),
    );
  expect(twice()).toEqual(['1000', '1000']);
  rules = only('allow alice write topic orders');
  expect(twice()).toEqual(['0100', '0100']);
  rules = only('allow alice read group orders');
  expect(twice()).toEqual(['0010', '0010']);
});

test('topics without a rule are open only if the settings say so', () => {
  const open = { 'allow.everyone.if.no.acl.found': 'true' };
  expect(mayRead(made(open), user('alice'))).toBe(true);
  const rules = new Map([['one', { ...ruleOf('allow carol read topic orders'), patternType: 3 }]]);
  expect(
    mayRead(
      made(open, [], () => rules),
      user('alice'),
    ),
  ).toBe(false);
});

test('a setting that it cannot follow ends the start', () => {
  expect(made({ 'authorizer.class.name': 'none' })).toBeNull();
  expect(() => made({ 'authorizer.class.name': 'com.example.Rules' })).toThrow('only org.apache.kafka');
  expect(() => made({ 'super.users': 'bob' })).toThrow('super.users: bob has no type; write User:bob');
  expect(() => made({ 'super.users': ':bob' })).toThrow(':bob has no type; write User:bob');
  expect(() => made({ 'super.users': 'User:a;User:' })).toThrow('User: has no name; write User:NAME');
});
