/** The rules that mutants break. `npm run mutants -- --only WORD` takes a part of one. */
export type Rule =
  | 'a broker stays within its memory'
  | 'a cluster has one identity'
  | 'a contact has no gaps'
  | 'a factor is kept or reached'
  | 'a full disk loses nothing'
  | 'a one-way failure deposes no leader'
  | 'a right ends with its token'
  | 'a saved state covers what is freed'
  | 'a partition has one owner'
  | 'an empty disk is a new replica'
  | 'buffers have one owner'
  | 'clients keep to their quotas'
  | 'committed entries stay'
  | 'compaction keeps what readers need'
  | 'damage is told from a torn tail'
  | 'damaged replicas withdraw'
  | 'directories are synced'
  | 'each partition finds an owner'
  | 'erasure takes what was deleted, and no more'
  | 'files become durable in order'
  | 'members that are heard stay'
  | 'membership follows the log'
  | 'new producers fence old ones'
  | 'nothing is issued twice'
  | 'old and new majorities overlap'
  | 'one copy fits'
  | 'one vote in each term'
  | 'only checked data is used'
  | 'only proven users are served'
  | 'open transactions are hidden'
  | 'positions count with their transaction'
  | 'positions never go back'
  | 'producers write each batch once'
  | 'progress after every fault'
  | 'reads see what was committed before'
  | 'records are served or reported'
  | 'records have one holder, and an end'
  | 'removed entries stay removed'
  | 'rights are asked first'
  | 'secrets stay secret'
  | 'signals can be trusted'
  | 'stored bytes stay as they are'
  | 'synced before acknowledged'
  | 'terms never go back'
  | 'test controls do what they say'
  | 'the page cache is not trusted'
  | 'the start of a log never goes back'
  | 'transactions do not hang'
  | 'transactions end as decided'
  | 'unfit brokers stop nothing'
  | 'votes and terms are saved first'
  | 'write caching has limits';

/** A mutant: one rule broken in one place. */
export interface Mutant {
  /** What the broken program does. */
  readonly name: string;
  readonly rule: Rule;
  /** File from the root of the project. */
  readonly file: string;
  /** Text that stands in the file exactly once. */
  readonly find: string;
  readonly replace: string;
  /** The simulation, or the file of tests, that must fail; from the root of the project. */
  readonly simulation: string;
}

export interface CheckResult {
  readonly mutant: Mutant;
  /** Seeds run until one failed; null when none did. */
  readonly seedsNeeded: number | null;
  readonly message: string;
  readonly seconds: number;
}
