/**
 * The follower's side of a rebuild (`rebuild-source.ts`): the copy is kept beside the log until it is
 * complete.
 */
import type { LogEdge, LogKey, LogRebuild, StoredLog } from '../../../storage';
import { type Codec, peerCall } from '../../cluster/peer-message';
import type { PeerIdentity } from '../../cluster/types';
import type { RaftMembership } from '../raft/membership';
import { decodeRebuildStep, encodeRebuildStep, RebuildFormatError, type RebuildStep } from './rebuild-codec';

type Piece = ReturnType<typeof decodeRebuildStep>;

/** A malformed piece is decoded as null, and refused. */
const pieceCodec: Codec<Omit<Piece, 'state'> & { readonly state: Buffer | undefined }, Piece | null> = {
  encode: ({ entries, state, step }) => encodeRebuildStep(step, state, entries),
  decode(bytes) {
    try {
      return decodeRebuildStep(bytes);
    } catch (error) {
      if (error instanceof RebuildFormatError) return null;
      throw error;
    }
  },
};

const Outcome = { done: 1, refused: 2 } as const;

const isDoneCodec: Codec<boolean> = {
  encode: (isDone) => Buffer.of(isDone ? Outcome.done : Outcome.refused),
  decode: (bytes) => bytes[0] === Outcome.done,
};

/** Carries one step of the copy of a leader's log, and returns whether the follower has applied it. */
export const rebuildCall = peerCall({
  name: 'partition.rebuild',
  since: '0.1.0',
  request: pieceCodec,
  response: isDoneCodec,
});

export interface RebuiltReplica {
  readonly log: StoredLog;
  readonly membership: RaftMembership;
  /** Records the term of the leader that sends the copy. It must be durable no later than the new log. */
  meetTerm(term: number): void;
  /** Replaces log and state. `done(false)` means that this is not possible now and nothing was changed. */
  becomeRebuilt(rebuild: LogRebuild, edge: LogEdge, done: (isDone: boolean) => void): void;
}

interface Copy {
  readonly bootId: string;
  readonly number: number;
  readonly rebuild: LogRebuild;
}

export class RebuildTarget {
  readonly #find: (key: LogKey) => RebuiltReplica | undefined;
  readonly #copies = new Map<RebuiltReplica, Copy>();

  constructor(find: (key: LogKey) => RebuiltReplica | undefined) {
    this.#find = find;
  }

  take({ bootId }: PeerIdentity, piece: Piece | null, reply: (isDone: boolean) => void): void {
    if (piece === null) return reply(false);
    const { step, state, entries } = piece;
    const replica = this.#find(step.key);
    if (replica === undefined || !isWanted(replica, step)) return reply(false);
    replica.meetTerm(step.term);
    const copy = this.#copies.get(replica);
    if (step.step === 'begin') {
      copy?.rebuild.abort();
      const rebuild = replica.log.rebuild(step.beginning);
      this.#copies.set(replica, { bootId, number: step.copy, rebuild });
      return reply(true);
    }
    if (copy?.bootId !== bootId || copy.number !== step.copy) return reply(false);
    if (step.step === 'add') return copy.rebuild.add(entries, (error) => reply(error === null));
    if (step.step !== 'finish' || step.edge.term > step.term) return reply(false);
    this.#copies.delete(replica);
    replica.becomeRebuilt(copy.rebuild, { ...step.edge, state }, reply);
  }

  /** The replica was deleted. */
  forget(replica: RebuiltReplica): void {
    this.#copies.get(replica)?.rebuild.abort();
    this.#copies.delete(replica);
  }
}

/**
 * A corrupt log needs a full copy, from a leader whose term is not older than its own. Any other log needs
 * only a partial copy.
 */
function isWanted({ log, membership }: RebuiltReplica, { isWhole, term }: RebuildStep): boolean {
  const { awaitsRepair, member } = membership;
  if (awaitsRepair) return isWhole && term >= log.hardState.term;
  return !isWhole && member !== null && term >= member.node.term;
}
