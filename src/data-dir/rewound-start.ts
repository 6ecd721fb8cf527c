/** The first start of a directory that has gone back in time: see `rewind.ts`. */
import { highestFloors, type IdFloors } from '../host/id-floors';
import { MS_PER_EPOCH, RECOVERY_TERM_GAP } from '../partition/raft/recovered';
import { floorsAt } from './clock-floors';
import { knownFloors, type RewindMark, saveIdFloors } from './rewind';
import { readStoredIds, type StoredIds } from './stored-ids';

/** The caller holds the lock of the directory. */
export async function skipIssuedIds(directory: string, { cause }: RewindMark): Promise<IdFloors> {
  const stored = await readStoredIds(directory);
  const { leaderEpoch, nextProducerId: producerId, schemaId } = stored;
  const known = highestFloors([knownFloors(directory), { producerId, leaderEpoch, schemaId }]);
  const floors = RULES[cause](skipped(known, stored, Date.now()), known, stored);
  // Another copy of this backup must not get the same floors, however soon it replaces this one.
  if (cause === 'backup')
    await new Promise((resolve) => setTimeout(resolve, MS_PER_EPOCH - (Date.now() % MS_PER_EPOCH)));
  await saveIdFloors(directory, floors);
  return floors;
}

/** The floors beyond everything that may have been issued. Members of groups from before are fenced. */
function skipped(known: IdFloors, { lostTerms }: StoredIds, nowMs: number): IdFloors {
  // Logs that a recovery has left out jump as far as the recovered ones: see `partition/raft/surviving-offsets.ts`. The
  // clock alone does not get them there if the data has gone back in time before.
  const leaderEpoch = lostTerms.reduce(
    (highest, term) => Math.max(highest, term + RECOVERY_TERM_GAP),
    known.leaderEpoch,
  );
  const floors = highestFloors([known, floorsAt(nowMs, { ...known, leaderEpoch })]);
  return { ...floors, fencedLeaderEpoch: known.leaderEpoch };
}

type Rule = (floors: IdFloors, known: IdFloors, stored: StoredIds) => IdFloors;

/** How each cause differs from `skipped`. */
const RULES: Readonly<Record<RewindMark['cause'], Rule>> = {
  recovery: (floors) => floors,
  // The backup of one node among several may rejoin a cluster that has lost no transaction.
  backup: (floors, _known, { isOnlyVoter, nextProducerId }) =>
    highestFloors([floors, { ...floors, fencedProducerId: isOnlyVoter ? nextProducerId : 0 }]),
  // An import continues where Kafka has stopped, so the members of groups can continue too. The clients of a Kafka without
  // schemas hold no schema id.
  import: (floors, { schemaId }) => ({
    ...floors,
    fencedLeaderEpoch: 0,
    schemaId: schemaId === 0 ? 0 : floors.schemaId,
  }),
};
