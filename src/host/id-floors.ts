/**
 * A test's `reset` or `restore` replaces the data, and with it the counters from which ids and epochs are issued.
 * Clients outlive that and keep what they were given, so the broker continues above it.
 */

export interface IdFloors {
  /** The first producer id that was never issued. */
  readonly producerId: number;
  /** The highest leader epoch of any partition. */
  readonly leaderEpoch: number;
  /** The highest generation or epoch of any group. */
  readonly groupEpoch: number;
  /** The highest schema id of any context. */
  readonly schemaId: number;
}

export const NO_FLOORS: IdFloors = { producerId: 0, leaderEpoch: 0, groupEpoch: 0, schemaId: 0 };

/** The current producer of a transactional id. */
export interface TransactionalProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  readonly hasOpenTransaction: boolean;
}

/** Tracks what brokers under test control issue, independently of their data. */
export interface IssuedIds {
  note(kind: keyof IdFloors, value: number): void;
  noteProducer(transactionalId: string, producer: TransactionalProducer): void;
  /** The producer from before the data was replaced, until `adopted` is called. */
  survivor(transactionalId: string): TransactionalProducer | undefined;
  /** The new data has the surviving producer now. */
  adopted(transactionalId: string): void;
}

/** Path within a data directory of the floors as JSON. The file exists only after a `reset` or `restore`. */
export const ID_FLOORS_PATH = 'states/.id-floors.json';

/** @throws if the text is not the JSON of `IdFloors`. */
export function parseIdFloors(text: string): IdFloors {
  const { producerId, leaderEpoch, groupEpoch, schemaId = 0 } = JSON.parse(text) as IdFloors;
  if (
    ![producerId, leaderEpoch, groupEpoch, schemaId].every(
      (value) => Number.isSafeInteger(value) && value >= 0,
    )
  )
    throw new Error('expected the integers producerId, leaderEpoch and groupEpoch');
  return { producerId, leaderEpoch, groupEpoch, schemaId };
}
