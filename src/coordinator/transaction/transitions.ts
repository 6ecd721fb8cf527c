/** The transitions that a new record may make. Logs of earlier releases contain others, so a replay checks none. */
import { eachPartition, hasPartition, type Transaction } from './transaction';
import type { TransactionState } from './types';

/** `Dead`: the transactional id has no record, or a tombstone. */
type State = TransactionState | 'Dead';

const IDLE: readonly State[] = ['Empty', 'CompleteCommit', 'CompleteAbort'];

/** The states that each state may follow, as in Kafka's `TransactionState`. */
const PREVIOUS_STATES: Readonly<Record<State, readonly State[]>> = {
  Empty: [...IDLE, 'Dead'],
  Ongoing: [...IDLE, 'Ongoing'],
  PrepareCommit: ['Ongoing'],
  // With transaction version 2, a producer may abort a transaction that has not begun.
  PrepareAbort: [...IDLE, 'Ongoing'],
  CompleteCommit: ['PrepareCommit'],
  CompleteAbort: ['PrepareAbort'],
  Dead: IDLE,
};

/**
 * null, or the rule that the transition breaks.
 *
 * @param isAdopted  The id may take over any producer id and epoch: see `adoptSurvivor`.
 */
export function checkTransition(
  from: Transaction | undefined,
  to: Transaction | null,
  isAdopted: boolean,
): string | null {
  const [before, after] = [from?.state ?? 'Dead', to?.state ?? 'Dead'] as const;
  if (!PREVIOUS_STATES[after].includes(before)) return `${after} cannot follow ${before}`;
  if (from === undefined || to === null || (isAdopted && after === 'Empty')) return null;
  if (!mayHaveProducer(from, to))
    return `${after} of producer ${nameOf(to)} cannot follow ${before} of producer ${nameOf(from)}`;
  if (before !== 'Ongoing') return null;
  for (const one of eachPartition(from.partitions))
    if (!hasPartition(to.partitions, one))
      return `${after} lacks the partition ${one.topic}-${one.partition}`;
  return null;
}

function mayHaveProducer(from: Transaction, { producerEpoch, producerId, state }: Transaction): boolean {
  const isSameId = producerId === from.producerId;
  const rise = producerEpoch - from.producerEpoch;
  switch (state) {
    case 'Empty':
      return isSameId ? rise === 0 || rise === 1 : producerEpoch === 0;
    case 'Ongoing':
      return isSameId && rise === 0;
    case 'PrepareCommit':
    case 'PrepareAbort':
      return isSameId && (rise === 0 || rise === 1);
    case 'CompleteCommit':
    case 'CompleteAbort':
      return (isSameId && rise === 0) || (producerId === from.nextProducerId && producerEpoch === 0);
  }
}

const nameOf = ({ producerEpoch, producerId }: Transaction): string =>
  `${producerId} (epoch ${producerEpoch})`;
