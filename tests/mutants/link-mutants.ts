import type { Mutant } from './mutant';

const simulation = 'tests/src/cluster/links-sim.ts';
const contact = 'src/cluster/peer-connection.ts';

/** Rules for contacts between brokers (docs/internals/decisions/0013-brokers-of-one-cluster.md). */
export const LINK_MUTANTS: readonly Mutant[] = [
  {
    name: 'what comes outside of a contact is taken',
    rule: 'a contact has no gaps',
    file: contact,
    find: "if (this.#state.name === 'complete') this.#context.listener.onMessage(key, message);",
    replace: 'this.#context.listener.onMessage(key, message);',
    simulation,
  },
  {
    name: 'another link from a node goes on with the old contact',
    rule: 'a contact has no gaps',
    file: contact,
    find: 'this.#interrupt();\n    this.#dialler.onAccepted(',
    replace: 'this.#dialler.onAccepted(',
    simulation,
  },
  {
    name: 'a contact is complete before the present link is heard',
    rule: 'a contact has no gaps',
    file: contact,
    find: 'this.#in?.heard === link.number',
    replace: '(this.#in?.heard ?? 0) > 0',
    simulation,
  },
  {
    name: 'messages that a full link cannot take are dropped silently',
    rule: 'a contact has no gaps',
    file: 'src/cluster/dialled-link.ts',
    find: 'if (this.unsentSizeBytes - this.#largestSizeBytes > this.#options.unsentSizeBytesMax) {',
    replace:
      'if (this.unsentSizeBytes - this.#largestSizeBytes > this.#options.unsentSizeBytesMax) {\n      return false;',
    simulation,
  },
];
