/** Sorts the samples of `perf script -F ip,sym,dso` by the part of the broker that ran. */

/** The first that matches `symbol (file)` takes a sample. */
const rules = [
  ['kernel', /\(\[kernel/],
  ['JavaScript', /\/perf-\d+\.map\)$|^Builtins_/],
  ['compiler', /::(compiler|baseline|maglev|interpreter)::/],
  ['garbage collection', /Scaveng|Marking|Sweep|Evacuat|::Heap::/],
  ['checksums, codecs', /\.node\)$/],
  ['C library', /\/lib(c|m|stdc\+\+|pthread)[.-]/],
  ['rest of Node', /./],
] as const;

export const parts: readonly string[] = rules.map(([part]) => part);

export interface Shares {
  /** In the order of `parts`; their sum is 1. */
  readonly ofParts: readonly number[];
  /** The compiled JavaScript function with most samples; null if none has any. */
  readonly top: { readonly name: string; readonly share: number } | null;
}

export function sharesOf(script: string): Shares {
  const samples = script.split('\n').flatMap((line) => /^\s*[\da-f]+ (.+)$/.exec(line)?.[1] ?? []);
  if (samples.length === 0) throw new Error('perf has taken no samples');
  const counts = rules.map(() => 0);
  const ofFunctions = new Map<string, number>();
  for (const sample of samples) {
    counts[rules.findIndex(([, pattern]) => pattern.test(sample))]!++;
    // The place tells functions of the same name apart; the mark before it only says how it was compiled.
    const location = /^JS:[~^+*]?(\S+ \S+)/.exec(sample)?.[1];
    if (location !== undefined) ofFunctions.set(location, (ofFunctions.get(location) ?? 0) + 1);
  }
  const [top] = [...ofFunctions].sort((one, other) => other[1] - one[1]);
  return {
    ofParts: counts.map((count) => count / samples.length),
    top: top === undefined ? null : { name: top[0].split(' ')[0]!, share: top[1] / samples.length },
  };
}
