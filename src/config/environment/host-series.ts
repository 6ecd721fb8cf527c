/** Host names that differ only in a number, such as `kafka1` and `kafka2`, or `broker-01.local`. */

export interface HostSeries {
  /** The number in this broker's own name. */
  readonly own: number;
  nameOf(number: number): string;
}

/**
 * The series of this broker's host name; null if no name has a number. A name whose number is the broker id is
 * preferred.
 */
export function hostSeriesOf(names: readonly string[], id: number | null): HostSeries | null {
  const all = names.flatMap((name) => seriesOf(name) ?? []);
  return all.find(({ own }) => own === id) ?? all[0] ?? null;
}

function seriesOf(name: string): HostSeries | null {
  // A container without a host name gets the start of its id.
  if (/^[\da-f]{12}$/.test(name)) return null;
  const match = /^([a-z][\w.-]*?)(\d+)$/i.exec(name) ?? /^([a-z][\w-]*?)(\d+)(\..+)$/i.exec(name);
  if (match === null) return null;
  const [, stem, digits = '', domain = ''] = match;
  const width = digits.startsWith('0') ? digits.length : 1;
  return {
    own: Number(digits),
    nameOf: (number) => `${stem}${String(number).padStart(width, '0')}${domain}`,
  };
}
