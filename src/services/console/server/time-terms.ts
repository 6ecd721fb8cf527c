/** Compares the values of a field with a term's time, and says why where a time meets a number of unknown unit. */
import { comparedTime, holds, NUMBER } from './comparisons';
import type { Term } from './query';
import { compareTimes, isoTimeOf, timeReaderFor } from './time-values';

/** Whether a value matches a term. A text is the reason why that is unknown. */
export type Outcome = boolean | string;

const SHOWN_LENGTH_MAX = 40;

const nameOf = ({ field, path }: Term): string => [field, ...path].join('.');

/** null unless the term compares times. */
export function timeTestOf(term: Term): ((value: string) => Outcome) | null {
  const [{ operator, path, text }, time] = [term, comparedTime(term)];
  if (time === null) return null;
  const read = timeReaderFor(path.at(-1));
  const epochMs = Math.floor(1_000 * (time.seconds + time.fraction));
  return (value) => {
    const own = read(value);
    const order = own === null ? Number.NaN : compareTimes(own, time);
    if (!Number.isNaN(order)) return holds(operator, order);
    const shown = value.slice(0, SHOWN_LENGTH_MAX);
    if (time.kind !== 'clock' && NUMBER.test(value))
      return `${nameOf(term)} cannot be compared with ${text}, because no schema states the unit of numbers such as ${shown}. Compare it with a number: that time is ${time.seconds} in epoch seconds, and ${epochMs} in milliseconds`;
    const mayBeTime = own !== null || NUMBER.test(value) || /^\d+[-/.]\d/.test(value);
    return (
      operator !== ':' &&
      mayBeTime &&
      `Values such as ${shown} cannot be compared with ${text}; write the term in their form`
    );
  };
}

/** For a term with a number, and a value that is none. */
export function outcomeForText(term: Term, value: string): Outcome {
  const kind = value.length > 2 * SHOWN_LENGTH_MAX ? undefined : isoTimeOf(value)?.kind;
  return (
    (kind === 'instant' || (kind !== undefined && term.operator !== ':')) &&
    `${nameOf(term)} has times such as ${value}, which cannot be compared with ${term.text}, a number of unknown unit; write the term in their form`
  );
}
