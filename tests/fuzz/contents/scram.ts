/** Both messages of a SCRAM client. Only the proof of the right password may authenticate. */
import assert from 'node:assert';
import { clientProof, credentialOf, parseServerFirst } from '../../../src/security/sasl/scram';
import { ScramDecoys } from '../../../src/security/sasl/scram-decoys';
import { ScramExchange } from '../../../src/security/sasl/scram-exchange';
import { SeededRandom } from '../../sim/random';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

interface Input {
  readonly first: string;
  readonly knowsPassword: boolean;
  /** The final message depends on the broker's nonce, so it is mutated later, with this seed. null: it is not. */
  readonly finalSeed: number | null;
}

const TOKENS = [...',=', '=2C', '=3D', 'n=', 'r=', 'a=', 'm=x,', 'p=', 'c=', ',x=y', ',tokenauth=true'];
const mechanism = 'SCRAM-SHA-256';
const salted = Buffer.alloc(32, 1);
const credential = credentialOf(mechanism, salted, Buffer.from('salt'), 4096);

export function createTarget(): FuzzTarget<Input> {
  const fixed = { bytes: (sizeBytes: number) => Buffer.alloc(sizeBytes, 7) };
  const options = {
    mechanism,
    random: fixed,
    decoys: new ScramDecoys(fixed),
    credentialOf: (user: string) => (user === 'al,ice' ? credential : undefined),
    tokenOf: () => undefined,
  } as const;
  return {
    generate(random) {
      let first = `n,${random.pick(['', '', 'a=al=2Cice'])},n=al=2Cice,r=nonce${random.pick(['', ',x=y'])}`;
      for (let count = random.below(3); count > 0; count--) first = mutateText(random, first, TOKENS);
      return {
        first,
        knowsPassword: random.chance(0.8),
        finalSeed: random.chance(0.5) ? random.word() : null,
      };
    },
    run({ finalSeed, first, knowsPassword }) {
      const exchange = new ScramExchange(options);
      const challenge = exchange.take(Buffer.from(first));
      if (challenge.kind === 'failed') return 'malformed';
      assert(challenge.kind === 'goes-on');
      const withoutProof = `c=biws,r=${parseServerFirst(challenge.token)!.nonce}`;
      const signed = `${first.split(',').slice(2).join()},${challenge.token},${withoutProof}`;
      const proof = clientProof(mechanism, knowsPassword ? salted : Buffer.alloc(32), signed);
      const final = `${withoutProof},p=${proof.toString('base64')}`;
      const sent = finalSeed === null ? final : mutateText(new SeededRandom(finalSeed), final, TOKENS);
      const step = exchange.take(Buffer.from(sent));
      if (step.kind === 'failed') {
        assert.match(step.reason, /^.{1,600}$/);
        return 'rejected';
      }
      assert(step.kind === 'done' && knowsPassword && step.user === 'al,ice');
      return 'accepted';
    },
  };
}
