/** Headers and claims of signed JWTs. They are signed after the mutation, so that the claims are reached. */
import assert from 'node:assert';
import { createPublicKey } from 'node:crypto';
import { parseKeySet } from '../../../src/security/sasl/key-set';
import { withSignature } from '../../support/jwt';
import type { FuzzTarget } from './target';
import { encoded, fixedKey, mutatedToken, outcomeOf, type TokenTexts, verified } from './tokens';

export function createTarget(): FuzzTarget<TokenTexts & { readonly isForged: boolean }> {
  const [trusted, foreign] = [fixedKey(1), fixedKey(2)];
  const jwk = createPublicKey(trusted).export({ format: 'jwk' });
  const { keys } = parseKeySet(JSON.stringify({ keys: [{ ...jwk, kid: 'one' }] }));
  return {
    generate: (random) => ({
      ...mutatedToken(random, { alg: 'ES256', kid: 'one' }),
      isForged: random.chance(0.1),
    }),
    async run(input) {
      const token = withSignature(encoded(input), input.isForged ? foreign : trusted);
      const outcome = outcomeOf(await verified(token, keys));
      if (outcome !== 'accepted') return outcome;
      const { aud, iss } = JSON.parse(input.claims.replace(/^\ufeff/, ''));
      assert(!input.isForged && iss === 'idp' && [aud].flat().includes('kafka'));
      return outcome;
    },
  };
}
