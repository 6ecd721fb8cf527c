/** Pyralog's own field in the record of a group. Kafka skips a tagged field that it does not know (KIP-915). */
import { array, int32, int64, nullable, since, string, struct, tagged } from '../schema';

const timeout = struct({ atMs: int64, missed: string, timeoutMs: int32, topics: array(string) });

/** Set while the group is empty because its last member has timed out. */
export const lastTimeoutSince = (version: number) => tagged(1000, since(version, nullable(timeout), null));
