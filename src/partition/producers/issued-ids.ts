/**
 * No broker issues a producer id from this one on. Batches have such ids all the same, because the seeder, the registry
 * and any other client may choose their own.
 */
export const ISSUED_PRODUCER_IDS_END = 2 ** 52;

/** The higher of the two ids, unless no broker can have issued `producerId`. */
export const highestIssuedId = (highest: number, producerId: number): number =>
  producerId > highest && producerId < ISSUED_PRODUCER_IDS_END ? producerId : highest;
