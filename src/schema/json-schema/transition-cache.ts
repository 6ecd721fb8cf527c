/** Remembers the steps of an automaton for printable ASCII, as a lazily built DFA. */
import type { Budget } from '../budget';

const [FIRST_CHARACTER, LAST_CHARACTER] = [0x20, 0x7e];
const END_COLUMN = LAST_CHARACTER - FIRST_CHARACTER + 1;
const ROW_COUNT_MAX = 64;
const STATE_COUNT_MAX = 16;

/** Adds the states after the character at `at` to `following`. Returns true instead if a match ends before it. */
type Step<State> = (
  pending: readonly State[],
  following: State[],
  text: string,
  at: number,
  budget: Budget,
) => boolean;

interface Row<State> {
  readonly states: readonly State[];
  /** By column: the steps that the transition cost, times `ROW_COUNT_MAX`, plus the next row. 0: not known. */
  readonly transitions: Uint32Array;
}

const newRow = <State>(states: readonly State[]): Row<State> => ({
  states,
  transitions: new Uint32Array(END_COLUMN + 1),
});

export class TransitionCache<State> {
  /** Row 0 is the start of the text. No transition returns to it, so as a target it means a match. */
  readonly #rows: Row<State>[] = [newRow([])];

  /**
   * @param step  For printable ASCII, it depends only on the states, the character, and whether `at` is 0.
   * @param finish  Matches the rest of a text without the cache.
   */
  constructor(
    private readonly step: Step<State>,
    private readonly finish: (pending: readonly State[], text: string, at: number, budget: Budget) => boolean,
  ) {}

  /** Charges the same steps whether or not a transition is known. @throws LimitError */
  test(text: string, budget: Budget): boolean {
    let row = this.#rows[0]!;
    for (let at = 0; at <= text.length; at++) {
      const column = at < text.length ? text.charCodeAt(at) - FIRST_CHARACTER : END_COLUMN;
      if (column < 0 || (column >= END_COLUMN && at < text.length))
        return this.finish(row.states, text, at, budget);
      const transition = row.transitions[column]!;
      let next = transition % ROW_COUNT_MAX;
      if (transition > 0) budget.spend((transition - next) / ROW_COUNT_MAX);
      else {
        const { remaining } = budget;
        const following: State[] = [];
        next = this.step(row.states, following, text, at, budget) ? 0 : this.#rowOf(following);
        if (next < 0) return this.finish(following, text, at + 1, budget);
        row.transitions[column] = Math.round(remaining - budget.remaining) * ROW_COUNT_MAX + next;
      }
      if (next === 0) return true;
      row = this.#rows[next]!;
    }
    return false;
  }

  /** Returns -1 at a limit. */
  #rowOf(states: readonly State[]): number {
    if (states.length > STATE_COUNT_MAX) return -1;
    const found = this.#rows.findIndex(
      (row, index) =>
        index > 0 &&
        row.states.length === states.length &&
        row.states.every((state, at) => state === states[at]),
    );
    if (found > 0) return found;
    return this.#rows.length < ROW_COUNT_MAX ? this.#rows.push(newRow(states)) - 1 : -1;
  }
}
