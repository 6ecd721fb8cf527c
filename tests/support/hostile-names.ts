/** Names that look like parts of the broker's own messages, like options, or like the syntax of a shell. */
import type { SeededRandom } from '../sim/random';

const WORDS = ['session', 'was removed', 'for request = Metadata ', 'Denied operation = ALTER ', 'help'];
const SYNTAX = ['-', '--to', ' ', "'", '"', '$(id)', '`', '\\', ';', '*', '\t', '\n', ':0', 'é', '\u202e'];
const TOPIC_PARTS = ['-', '--to', 'help', 'session', '.', '_', '0', 'start'];

const joined = (random: SeededRandom, parts: readonly string[]): string =>
  Array.from({ length: 3 }, () => random.pick(parts)).join('');

/** For a group, a transactional id or a connector. */
export const hostileName = (random: SeededRandom): string => joined(random, [...WORDS, ...SYNTAX]);

/** A legal name for a topic. */
export const hostileTopic = (random: SeededRandom): string => joined(random, TOPIC_PARTS);
