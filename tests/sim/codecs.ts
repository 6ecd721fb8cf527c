import { type Codecs, codecsInTurns } from '../../protocol/batch';

const LIMITS = { hereSizeBytesMax: 256 << 10, validatedHereSizeBytesMax: 256 << 10 };

/** Some work stays inline, and the rest completes out of order, as on a pool of threads. The sizes decide, so runs repeat. */
export function simulatedCodecs(after: (delayMs: number, run: () => void) => void): Codecs {
  const codecs = codecsInTurns((run) => after(1, run), LIMITS);
  return {
    ...codecs,
    offloads: (sizeBytes) => sizeBytes % 3 !== 0,
    validateAhead: (batches, done) =>
      after(batches[0]!.records.length % 7, () => codecs.validateAhead(batches, done)),
  };
}
