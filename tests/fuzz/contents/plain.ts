/** The message of SASL/PLAIN. Only a user's own password may authenticate that user. */
import assert from 'node:assert';
import { plainExchange } from '../../../src/security/sasl/plain';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

const PASSWORDS = new Map([
  ['alice', 'alice-secret'],
  ['b\xf6b', 'p\xe4ss w\xf6rd'],
]);

export function createTarget(): FuzzTarget<Buffer> {
  return {
    generate(random) {
      const [user, password] = random.pick([...PASSWORDS]);
      let text = `${random.pick(['', '', user, 'admin'])}\0${user}\0${password}`;
      for (let count = random.below(3); count > 0; count--) text = mutateText(random, text, ['\0']);
      return Buffer.from(text, random.chance(0.9) ? 'utf8' : 'latin1');
    },
    run(message) {
      const step = plainExchange(PASSWORDS).take(message);
      const parts = message.toString().split('\0');
      if (step.kind !== 'done') return parts.length === 3 ? 'rejected' : 'malformed';
      assert.deepStrictEqual(parts.slice(1), [step.user, PASSWORDS.get(step.user)]);
      return 'accepted';
    },
  };
}
