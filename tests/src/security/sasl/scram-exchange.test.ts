import { randomBytes } from 'node:crypto';
import {
  clientProof,
  credentialOf,
  parseServerFirst,
  saltedPassword,
} from '../../../../src/security/sasl/scram';
import { ScramDecoys } from '../../../../src/security/sasl/scram-decoys';
import { ScramExchange } from '../../../../src/security/sasl/scram-exchange';

const mechanism = 'SCRAM-SHA-256';
const salt = Buffer.from('salt');
const salted = saltedPassword(mechanism, 'secret', salt, 4096);

test.each<[string, string, (nonce: string) => string]>([
  ['that the broker has sent', 'done', (nonce) => nonce],
  ['behind that of the client, as from older librdkafka', 'done', (nonce) => `mine${nonce}`],
  ['behind anything else', 'failed', (nonce) => `other${nonce}`],
  ['of the client alone', 'failed', () => 'mine'],
])('the right password with the nonce %s: %s', (_, kind, repeated) => {
  const exchange = new ScramExchange({
    mechanism,
    random: { bytes: randomBytes },
    decoys: new ScramDecoys({ bytes: randomBytes }),
    credentialOf: () => credentialOf(mechanism, salted, salt, 4096),
    tokenOf: () => undefined,
  });
  const first = 'n=alice,r=mine';
  const { token } = exchange.take(Buffer.from(`n,,${first}`)) as { readonly token: Buffer };
  const final = `c=biws,r=${repeated(parseServerFirst(token)!.nonce)}`;
  const proof = clientProof(mechanism, salted, `${first},${token},${final}`);
  expect(exchange.take(Buffer.from(`${final},p=${proof.toString('base64')}`)).kind).toBe(kind);
});
