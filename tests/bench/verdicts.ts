/** Figures with bounds, as a table; a broken bound gives exit code 1. */
import { figure } from './figure';

export interface CheckResult {
  readonly what: string;
  readonly value: string;
  readonly bound: string;
  /** null: there is no bound, or the run was too short to judge. */
  readonly isMet: boolean | null;
}

export const plain = (what: string, value: string): CheckResult => ({ what, value, bound: '', isMet: null });

/** @param canCheck  False: the run was too short. */
export function atMost(what: string, value: number, unit: string, max: number, canCheck = true): CheckResult {
  const isMet = canCheck ? value <= max : null;
  return { what, value: `${figure(value)} ${unit}`, bound: `≤ ${figure(max)} ${unit}`, isMet };
}

export function atLeast(what: string, value: number, unit: string, min: number): CheckResult {
  return { what, value: `${figure(value)} ${unit}`, bound: `≥ ${figure(min)} ${unit}`, isMet: value >= min };
}

export interface Rendered {
  readonly text: string;
  readonly isMet: boolean;
}

export function renderResults(rows: readonly CheckResult[]): Rendered {
  const lines = rows.map(({ what, value, bound, isMet }) => {
    const result = isMet !== null ? (isMet ? 'met' : 'missed') : bound === '' ? '' : 'too short to judge';
    return `| ${what} | ${value} | ${bound} | ${result} |`;
  });
  return {
    text: ['| what | figure | bound | |', '| --- | --- | --- | --- |', ...lines].join('\n'),
    isMet: rows.every(({ isMet }) => isMet !== false),
  };
}
