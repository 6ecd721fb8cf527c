/** Content negotiation (RFC 9110, section 12). */

/** The type of a `Content-Type` header, in lower case and without parameters; null without the header. */
export function mediaTypeOf(contentType: string | undefined): string | null {
  return (contentType ?? '').split(';', 1)[0]!.trim().toLowerCase() || null;
}

/**
 * Returns the offered type that `Accept` ranks highest, or null if it accepts none. The most specific range decides a
 * type's quality. Among equals a type that is named beats a wildcard, and then the first offer wins.
 */
export function negotiate<T extends string>(accept: string | undefined, offers: readonly T[]): T | null {
  if (accept === undefined || accept === '*/*' || accept.trim() === '') return offers[0] ?? null;
  if (offers.includes(accept as T)) return accept as T;
  const qualities = new Map<string, number>();
  for (const range of accept.toLowerCase().split(',')) {
    const [name, ...parameters] = range.split(';').map((part) => part.trim());
    const quality = Number(parameters.find((parameter) => parameter.startsWith('q='))?.slice(2) ?? 1);
    // Java's HttpURLConnection sends a lone asterisk.
    qualities.set(name === '*' ? '*/*' : name!, Number.isNaN(quality) ? 1 : quality);
  }
  let best: T | null = null;
  let bestRank = 0;
  for (const offer of offers) {
    const ranges = ['*/*', `${offer.split('/', 1)[0]}/*`, offer];
    const specificity = ranges.findLastIndex((range) => qualities.has(range));
    const quality = qualities.get(ranges[specificity] ?? '') ?? 0;
    // A quality has at most three decimals.
    const rank = quality > 0 ? quality * 10_000 + specificity : 0;
    if (rank <= bestRank) continue;
    best = offer;
    bestRank = rank;
  }
  return best;
}
