/** Host names that differ only in a number, such as `kafka1` and `kafka2`, or `broker-01.local`. */

export interface HostSeries {
  /** The number in this broker's own name. */
  readonly own: number;
  /** The name ends in a small number that the operator has chosen, unlike `ip-10-0-0-7`, `laptop-4755` or the random name of a pod. */
  readonly countsBrokers: boolean;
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

/**
 * Finds the series if the first broker has no number, as in `kafka`, `kafka2`, `kafka3`. null if the other names do not
 * resolve in time.
 *
 * @param series  That of this broker's name; null if it has no number, and so may be the first.
 */
export function seriesWithPlainFirst(
  names: readonly string[],
  series: HostSeries | null,
  find: (names: readonly string[]) => string | null,
): HostSeries | null {
  const plainOf = (second: string): string => second.replace(/[-_]?2$/, '');
  const second =
    series?.nameOf(2) ??
    find(
      names
        .filter(isServiceName)
        .flatMap((name) => ['', '-', '_'].map((separator) => `${name}${separator}2`)),
    );
  if (second === null || plainOf(second) === second) return null;
  const { countsBrokers, nameOf } = seriesOf(second)!;
  // The plain name may also be an alias of all brokers, so the numbered one gets its time first.
  if (series !== null && (find([nameOf(1)]) !== null || find([plainOf(second)]) === null)) return null;
  return {
    own: series?.own ?? 1,
    countsBrokers,
    nameOf: (number) => (number === 1 ? plainOf(second) : nameOf(number)),
  };
}

const isServiceName = (name: string): boolean => name !== 'localhost' && /^[a-z][a-z_-]*$/i.test(name);

/** Whether the name spells an IP address, as `ip-10-0-0-7` does. */
export const spellsAddress = (name: string): boolean => /(?:\d+[-.]){3}\d/.test(name);

/** Kubernetes ends the names of most pods with five random characters, among which are no vowels. */
export const mayBePod = (name: string): boolean => /-[b-df-hj-np-tv-z24-9]{5}$/.test(name);

/** The names that Kubernetes gives to the pods of a deployment, and Windows to a machine. */
const GENERATED = /-[b-df-hj-np-tv-z24-9]{8,10}-\w{5}(?:\.|$)|^(?:desktop|laptop|win)-\w{7,}/i;
const BROKERS_MAX = 20;

function seriesOf(name: string): HostSeries | null {
  // A container without a host name gets the start of its id.
  if (/^[\da-f]{12}$/.test(name)) return null;
  const match = /^([a-z][\w.-]*?)(\d+)$/i.exec(name) ?? /^([a-z][\w-]*?)(\d+)(\..+)$/i.exec(name);
  if (match === null) return null;
  const [, stem = '', digits = '', domain = ''] = match;
  const width = digits.startsWith('0') ? digits.length : 1;
  return {
    own: Number(digits),
    countsBrokers: !spellsAddress(name) && !GENERATED.test(name) && Number(digits) % 100 <= BROKERS_MAX,
    nameOf: (number) => `${stem}${String(number).padStart(width, '0')}${domain}`,
  };
}
