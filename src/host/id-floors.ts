/**
 * When data goes back in time, so do the counters from which ids and epochs are issued. Clients outlive that and keep
 * what they were given, so the broker continues above it. A test's `reset` or `restore` knows these values exactly.
 * After a backup, a recovery or an import they come from the clock: see `data-dir/rewind.ts`.
 */

export interface IdFloors {
  /** The first producer id that was never issued. */
  readonly producerId: number;
  /** The highest leader epoch of any partition. */
  readonly leaderEpoch: number;
  /** The highest schema id of any context. */
  readonly schemaId: number;
  /** Transactional producers with a lower id must initialize again: a part of their transaction may be lost. */
  readonly fencedProducerId?: number;
  /**
   * Group members that were stored up to this leader epoch must join again. It is the highest epoch in the data, and does
   * not come from the clock, so a node that starts later than the others spares the members that have joined since.
   */
  readonly fencedLeaderEpoch?: number;
}

export type IdKind = Exclude<keyof IdFloors, 'fencedLeaderEpoch' | 'fencedProducerId'>;

export const NO_FLOORS: IdFloors = { producerId: 0, leaderEpoch: 0, schemaId: 0 };

export function highestFloors(all: readonly IdFloors[]): IdFloors {
  const highest = (kind: keyof IdFloors): number => Math.max(0, ...all.map((floors) => floors[kind] ?? 0));
  return {
    producerId: highest('producerId'),
    leaderEpoch: highest('leaderEpoch'),
    schemaId: highest('schemaId'),
    fencedProducerId: highest('fencedProducerId'),
    fencedLeaderEpoch: highest('fencedLeaderEpoch'),
  };
}

/** The current producer of a transactional id. */
export interface TransactionalProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  readonly hasOpenTransaction: boolean;
}

/** Tracks what brokers under test control issue, independently of their data. */
export interface IssuedIds {
  note(kind: IdKind, value: number): void;
  noteProducer(transactionalId: string, producer: TransactionalProducer): void;
  /** These transactional ids are about to expire. */
  noteExpiry(idle: Iterable<{ readonly transactionalId: string }>): void;
  /** The producer from before the data was replaced or a jump of the clock expired its id, until `adopted` is called. */
  survivor(transactionalId: string): TransactionalProducer | undefined;
  /** The new data has the surviving producer now. */
  adopted(transactionalId: string): void;
}

/**
 * Path within a data directory of the floors as JSON. The file exists only once the data has gone back in time, so a
 * node that joins with an empty directory lacks it.
 */
export const ID_FLOORS_PATH = 'states/.id-floors.json';

/** @throws if the text is not the JSON of `IdFloors`. */
export function parseIdFloors(text: string): IdFloors {
  const {
    producerId,
    leaderEpoch,
    schemaId = 0,
    fencedProducerId = 0,
    fencedLeaderEpoch = 0,
  } = JSON.parse(text) as IdFloors;
  if (
    ![producerId, leaderEpoch, schemaId, fencedProducerId, fencedLeaderEpoch].every(
      (value) => Number.isSafeInteger(value) && value >= 0,
    )
  )
    throw new Error('expected the integers producerId and leaderEpoch');
  return { producerId, leaderEpoch, schemaId, fencedProducerId, fencedLeaderEpoch };
}
