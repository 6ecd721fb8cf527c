import type { RunningBroker } from '../../broker/broker';
import type { Offsets } from '../../client/admin/offsets';

/** What a clear has left in place for running clients. */
export interface Remains {
  /** The offset at which each emptied partition continues. Seeded offsets count from there. */
  readonly starts: Offsets;
  /** These groups keep their offsets. */
  readonly liveGroupIds: ReadonlySet<string>;
}

/** Seed data that can be applied again without a restart. */
export interface Reseeding {
  topicNames(): Promise<ReadonlySet<string>>;
  reapply(broker: RunningBroker, remains: Remains): Promise<void>;
}
