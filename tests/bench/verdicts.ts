/** Figures with bounds, as a table; a broken bound gives exit code 1. */
import { figure } from './figure';

export interface Verdict {
  readonly what: string;
  readonly value: string;
  readonly bound: string;
  /** null: there is no bound, or the run was too short to judge. */
  readonly isMet: boolean | null;
}

export const plain = (what: string, value: string): Verdict => ({ what, value, bound: '', isMet: null });

/** @param canJudge  False: the run was too short. */
export function atMost(what: string, value: number, unit: string, max: number, canJudge = true): Verdict {
  const isMet = canJudge ? value <= max : null;
  return { what, value: `${figure(value)} ${unit}`, bound: `≤ ${figure(max)} ${unit}`, isMet };
}

export function atLeast(what: string, value: number, unit: string, min: number): Verdict {
  return { what, value: `${figure(value)} ${unit}`, bound: `≥ ${figure(min)} ${unit}`, isMet: value >= min };
}

export interface Rendered {
  /** For the terminal, with bounds. */
  readonly text: string;
  /** For docs/performance.md, without bounds. */
  readonly published: string;
  readonly isMet: boolean;
}

export function renderVerdicts(rows: readonly Verdict[]): Rendered {
  const lines = rows.map(({ what, value, bound, isMet }) => {
    const verdict = isMet !== null ? (isMet ? 'met' : 'missed') : bound === '' ? '' : 'too short to judge';
    return `| ${what} | ${value} | ${bound} | ${verdict} |`;
  });
  const figures = rows.map(({ what, value }) => `| ${what} | ${value} |`);
  return {
    text: ['| what | figure | bound | |', '| --- | --- | --- | --- |', ...lines].join('\n'),
    published: ['| measurement | result |', '| --- | --: |', ...figures].join('\n'),
    isMet: rows.every(({ isMet }) => isMet !== false),
  };
}
