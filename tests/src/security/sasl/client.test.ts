// The client's side of SASL, against a broker that knows the password and one that only says so.
import { clientExchange } from '../../../../src/security/sasl/client';
import {
  credentialOf,
  isProven,
  parseClientFinal,
  parseClientFirst,
  saltedPassword,
  serverFirstText,
  serverSignature,
} from '../../../../src/security/sasl/scram';

const MECHANISM = 'SCRAM-SHA-256';
const salt = Buffer.from('salt');
const bob = { mechanism: MECHANISM, user: 'bob', password: 'hidden' };

test('PLAIN sends user and password', () => {
  const { answer, first } = clientExchange({ ...bob, mechanism: 'PLAIN' }, 'nonce');
  expect(first.toString()).toBe('\0bob\0hidden');
  expect(answer(Buffer.alloc(0))).toBeNull();
});

test.each([
  ['hidden', true],
  ['another', false],
])('SCRAM: a broker that knows the password %s', (password, isRight) => {
  const credential = credentialOf(MECHANISM, saltedPassword(MECHANISM, password, salt, 4096), salt, 4096);
  const { answer, first } = clientExchange(bob, 'of-client.');
  const { bare, nonce } = parseClientFirst(first)!;
  const request = serverFirstText({ nonce: `${nonce}of-broker`, salt, iterations: 4096 });
  const final = parseClientFinal(answer(Buffer.from(request))!)!;
  const exchange = `${bare},${request},${final.withoutProof}`;
  expect(isProven(MECHANISM, credential, exchange, final.proof)).toBe(isRight);
  const signature = serverSignature(MECHANISM, credential, exchange).toString('base64');
  const end = (): Buffer | null => answer(Buffer.from(`v=${signature}`));
  if (isRight) expect(end()).toBeNull();
  else expect(end).toThrow('the broker did not prove that it knows the password');
});

test.each(['r=of-another,s=c2FsdA==,i=4096', 'r=nonce.more,s=c2FsdA==,i=999999999', 'e=other-error'])(
  'SCRAM: the question %s is refused',
  (request) => {
    const { answer } = clientExchange(bob, 'nonce.');
    expect(() => answer(Buffer.from(request))).toThrow('the broker does not follow SCRAM-SHA-256');
  },
);

test('an unknown mechanism is named', () => {
  expect(() => clientExchange({ ...bob, mechanism: 'GSSAPI' }, 'nonce')).toThrow('SASL mechanism GSSAPI');
});
