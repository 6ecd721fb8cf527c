/** JWKS documents. Every key that the parser returns must be usable for verification. */
import { createPublicKey } from 'node:crypto';
import { KeySetError, parseKeySet } from '../../../src/security/sasl/key-set';
import { jwtPart } from '../../support/jwt';
import { mutatedJson } from './json';
import type { FuzzTarget } from './target';
import { mutateText } from './text';
import { ALGORITHMS, CLAIMS, fixedKey, verified } from './tokens';

const filled = (sizeBytes: number): string => Buffer.alloc(sizeBytes, 0xc5).toString('base64url');

const CHOICES = {
  kty: ['RSA', 'EC', 'OKP', 'oct', 'AKP'],
  crv: ['P-256', 'P-384', 'secp256k1', 'Ed25519', 'Ed448', 'X25519'],
  alg: ALGORITHMS,
  use: ['sig', 'enc'],
  key_ops: [['verify'], ['sign']],
  n: [filled(128), filled(255), filled(4096)],
  e: ['', 'AA', 'AQ', filled(300)],
  d: [filled(32)],
};

export function createTarget(): FuzzTarget<string> {
  const samples = [
    createPublicKey(fixedKey(1)).export({ format: 'jwk' }),
    { kty: 'RSA', n: filled(256), e: 'AQAB' },
    { kty: 'OKP', crv: 'Ed25519', x: filled(32) },
  ];
  return {
    generate(random) {
      const members = Array.from({ length: random.between(1, 2) }, (_, index) =>
        mutatedJson(random, { ...random.pick(samples), kid: `${index}` }, CHOICES, random.between(1, 3)),
      );
      const text = `{"keys":[${members.join()}]}`;
      return random.chance(0.1) ? mutateText(random, text, [...'{}[]:,', 'null']) : text;
    },
    async run(text) {
      try {
        const { keys } = parseKeySet(text);
        for (const key of keys)
          await verified(`${jwtPart({ alg: key.algorithms[0] })}.${jwtPart(CLAIMS)}.AA`, [key]);
        return keys.length > 0 ? 'accepted' : 'rejected';
      } catch (error) {
        if (error instanceof KeySetError) return 'malformed';
        throw error;
      }
    },
  };
}
