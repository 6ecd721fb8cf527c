/** The messages of SASL/OAUTHBEARER around the token. */
import assert from 'node:assert';
import { OAuthBearerExchange } from '../../../src/security/sasl/oauth-bearer';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

const TOKENS = ['\x01', 'a=', '=2C', '=3D', 'auth=', 'Bearer ', 'key=value\x01', 'y,', ' '];

export const createTarget = (): FuzzTarget<Buffer> => ({
  generate(random) {
    const header = `n,${random.pick(['', '', 'a=alice', 'a=b=2Cob'])},`;
    const token = random.pick(['good.to-ken', 'bad.to_ken==']);
    let text = `${header}\x01auth=Bearer ${token}\x01${random.pick(['', 'host=a b\x01'])}\x01`;
    for (let count = random.below(3); count > 0; count--) text = mutateText(random, text, TOKENS);
    return Buffer.from(text, random.chance(0.9) ? 'utf8' : 'latin1');
  },
  run(message) {
    let hasToken = false;
    const exchange = new OAuthBearerExchange((token) => {
      hasToken = true;
      return token === 'good.to-ken' ? { user: 'alice', endsMs: 1 } : { reason: 'wrong token' };
    });
    let step = exchange.take(message);
    if (typeof step !== 'function' && step.kind === 'goes-on') step = exchange.take(message);
    assert(typeof step !== 'function' && step.kind !== 'goes-on');
    if (step.kind === 'done') {
      assert(message.includes(' good.to-ken\x01'));
      return 'accepted';
    }
    assert.match(step.reason, /^.{1,600}$/);
    return hasToken ? 'rejected' : 'malformed';
  },
});
