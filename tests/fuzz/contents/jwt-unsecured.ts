/** Headers, claims and encoding of JWTs without a signature. */
import { checkUnsecuredToken } from '../../../src/security/sasl/jwt';
import type { FuzzTarget } from './target';
import { mutateText } from './text';
import { encoded, mutatedToken, NOW_MS, outcomeOf } from './tokens';

const RULES = { subjectClaim: 'sub', scopeClaim: 'scope', requiredScopes: ['a'], clockSkewMs: 0 };

export const createTarget = (): FuzzTarget<string> => ({
  generate(random) {
    const token = `${encoded(mutatedToken(random, { alg: 'none' }))}.`;
    return random.chance(0.1) ? mutateText(random, token, [...'.=+/-_']) : token;
  },
  run: (token) => outcomeOf(checkUnsecuredToken(token, RULES, NOW_MS)),
});
