/** Sets of characters. Operations on plain ranges are computed; those with Unicode properties stay symbolic. */

/** Code points, both inclusive. */
export type Range = readonly [first: number, last: number];

export type CharSet =
  /** Sorted and disjoint. */
  | { readonly kind: 'ranges'; readonly ranges: readonly Range[] }
  | { readonly kind: 'property'; readonly type: 'category' | 'script' | 'binary'; readonly name: string }
  | { readonly kind: 'union' | 'intersection'; readonly sets: readonly CharSet[] }
  | { readonly kind: 'complement'; readonly set: CharSet };

export const CODE_POINT_MAX = 0x10ffff;

export function ofRanges(unsorted: readonly Range[]): CharSet {
  const ranges: [number, number][] = [];
  for (const [first, last] of [...unsorted].sort(([one], [other]) => one - other)) {
    const previous = ranges.at(-1);
    if (previous !== undefined && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
    else ranges.push([first, last]);
  }
  return { kind: 'ranges', ranges };
}

/** @param text  Characters and ranges, such as `a-z_`. */
export function ofText(text: string): CharSet {
  return ofRanges(
    [...text.matchAll(/(.)(?:-(.))?/gsu)].map(([, first, last = first]) => [
      first!.codePointAt(0)!,
      last!.codePointAt(0)!,
    ]),
  );
}

export function complement(set: CharSet): CharSet {
  if (set.kind === 'complement') return set.set;
  if (set.kind !== 'ranges') return { kind: 'complement', set };
  const gaps: Range[] = [];
  let next = 0;
  for (const [first, last] of set.ranges) {
    if (first > next) gaps.push([next, first - 1]);
    next = last + 1;
  }
  if (next <= CODE_POINT_MAX) gaps.push([next, CODE_POINT_MAX]);
  return { kind: 'ranges', ranges: gaps };
}

export function union(sets: readonly CharSet[]): CharSet {
  if (sets.length === 1) return sets[0]!;
  const flat = sets.flatMap((set) => (set.kind === 'union' ? set.sets : [set]));
  const plain = ofRanges(flat.flatMap((set) => (set.kind === 'ranges' ? set.ranges : [])));
  const others = flat.filter(({ kind }) => kind !== 'ranges');
  return others.length === 0 ? plain : { kind: 'union', sets: [plain, ...others] };
}

export function intersection(sets: readonly CharSet[]): CharSet {
  if (sets.length === 1) return sets[0]!;
  const isPlain = sets.every(({ kind }) => kind === 'ranges');
  return isPlain ? complement(union(sets.map(complement))) : { kind: 'intersection', sets };
}

/** The range with the other case of its ASCII letters: what `(?i)` means in Java. */
export function withAsciiCases([first, last]: Range): CharSet {
  const shifted = (start: number, shift: number): Range[] => {
    const [from, to] = [Math.max(first, start), Math.min(last, start + 25)];
    return from > to ? [] : [[from + shift, to + shift]];
  };
  return ofRanges([[first, last], ...shifted(0x41, 0x20), ...shifted(0x61, -0x20)]);
}

/**
 * The inside of a bracket expression; null if the set needs more than one.
 *
 * @param codePoint  Formats a character that is not a letter or digit.
 */
export function bracketText(
  set: CharSet,
  codePoint: (value: number) => string,
  property: (set: CharSet & { readonly kind: 'property' }) => string,
): string | null {
  const character = (value: number): string =>
    value < 0x80 && /[\dA-Za-z]/.test(String.fromCharCode(value))
      ? String.fromCharCode(value)
      : codePoint(value);
  switch (set.kind) {
    case 'ranges':
      return set.ranges
        .map(([first, last]) =>
          first === last ? character(first) : `${character(first)}-${character(last)}`,
        )
        .join('');
    case 'property':
      return `\\p{${property(set)}}`;
    case 'complement':
      return set.set.kind === 'property' ? `\\P{${property(set.set)}}` : null;
    case 'union': {
      const parts = set.sets.map((one) => bracketText(one, codePoint, property));
      return parts.includes(null) ? null : parts.join('');
    }
    default:
      return null;
  }
}
