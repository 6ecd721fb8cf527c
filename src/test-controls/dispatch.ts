/** Dispatches a test command and its values to the controls, and returns a result for JSON. */
import { nearest } from '../text/suggest';
import { type Kind, words } from './commands';
import { TestControlError, type TestControls } from './controls';

const allowed: Readonly<Record<Kind, readonly string[]>> = {
  text: ['string', 'number'],
  texts: ['object'],
  number: ['number'],
  numbers: ['object'],
  flag: ['boolean'],
  lines: ['object'],
};

type Values = Readonly<Record<string, unknown>>;
type Answer = Readonly<Record<string, unknown>>;

const deeds: Readonly<Record<string, (controls: TestControls, values: Values) => unknown>> = {
  time: () => {},
  advance: (controls, { duration }) => controls.advance(duration as string),
  freeze: (controls) => controls.freeze(),
  resume: (controls) => controls.resume(),
  'apply-retention': (controls, { topic }) => controls.applyRetention(topic as string | undefined),
  compact: (controls, { topic }) => controls.compact(topic as string),
  fault: (controls, values) => ({ id: controls.fault(values) }),
  faults: (controls) => ({ faults: controls.faults() }),
  'remove-fault': (controls, { id }) => controls.removeFault(id as number | undefined),
  snapshot: (controls, { name }) => controls.snapshot(name as string),
  snapshots: async (controls) => ({ snapshots: await controls.snapshots() }),
  restore: (controls, { name }) => controls.restore(name as string),
  record: (controls) => controls.record(),
  recorded: (controls) => ({ recording: controls.recorded() }),
  replay: (controls, { recording, timed }) =>
    controls.replay(recording as readonly unknown[], timed as boolean | undefined),
  explain: async (controls, values) => ({ explanation: await controls.explain(values) }),
  reset: (controls) => controls.reset(),
};

/** @throws TestControlError, FaultRuleError */
export async function say(controls: TestControls, word: string, given: unknown): Promise<Answer> {
  const known = Object.hasOwn(words, word) ? words[word]! : null;
  if (known === null) throw new TestControlError(unknown('word', word, Object.keys(words)));
  if (typeof given !== 'object' || given === null || Array.isArray(given))
    throw new TestControlError(`${word}: expected an object with its arguments`);
  const values = given as Values;
  // A fault rule does its own validation.
  if (word !== 'fault') check(word, values);
  const response = (await deeds[word]!(controls, values)) as Answer | undefined;
  return response ?? { time: new Date(controls.now()).toISOString(), frozen: controls.isFrozen };
}

function check(word: string, values: Values): void {
  const { first, values: known } = words[word]!;
  for (const [name, value] of Object.entries(values)) {
    const kind = Object.hasOwn(known, name) ? known[name]!.kind : null;
    if (kind === null) throw new TestControlError(`${word}: ${unknown('value', name, Object.keys(known))}`);
    const isRight = allowed[kind].includes(typeof value);
    if (!isRight)
      throw new TestControlError(`${word}: ${name}: ${JSON.stringify(value)}: expected a ${kind}`);
  }
  if (first !== undefined && !first.startsWith('[') && values[first] === undefined)
    throw new TestControlError(`${word}: ${first} is missing`);
}

function unknown(what: string, name: string, all: readonly string[]): string {
  const meant = nearest(name, all);
  const hint =
    all.length === 0
      ? 'it takes none'
      : meant === null
        ? `there are ${all.join(', ')}`
        : `did you mean ${meant}?`;
  return `there is no ${what} ${JSON.stringify(name)}; ${hint}`;
}
