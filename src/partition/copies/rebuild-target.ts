/**
 * The follower's side of a rebuild (`rebuild-source.ts`): the copy is kept beside the log until it is
 * complete.
 */
import type { LogEdge, LogKey, LogRebuild, StoredLog } from '../../../storage';
import type { PeerIdentity } from '../../cluster/types';
import type { RaftMembership } from '../raft/membership';
import { decodeRebuildStep, RebuildFormatError, type RebuildStep } from './rebuild-codec';

export const rebuildTopic = 'partition.rebuild';

/** The first byte of a response. */
export const RebuildResponse = { done: 1, refused: 2 } as const;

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

type Respond = (body: Buffer) => void;

const onResponse = (code: number): Buffer => Buffer.from([code]);

export class RebuildTarget {
  readonly #find: (key: LogKey) => RebuiltReplica | undefined;
  readonly #copies = new Map<RebuiltReplica, Copy>();

  constructor(find: (key: LogKey) => RebuiltReplica | undefined) {
    this.#find = find;
  }

  take(from: PeerIdentity, body: Buffer, respond: Respond): void {
    const reply = (isDone: boolean): void =>
      respond(onResponse(isDone ? RebuildResponse.done : RebuildResponse.refused));
    try {
      this.#step(from, body, reply);
    } catch (error) {
      if (!(error instanceof RebuildFormatError)) throw error;
      reply(false);
    }
  }

  #step({ bootId }: PeerIdentity, body: Buffer, reply: (isDone: boolean) => void): void {
    const { step, state, entries } = decodeRebuildStep(body);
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
