import {
  asProducerId,
  ErrorCode,
  type InputOf,
  type ListTransactionsRequest,
  type ListTransactionsResponse,
  saturate,
} from '../../protocol';
import type { Host } from '../host/host';
import { Operation, Resource } from '../security/authorizer/actions';
import { PatternTooExpensiveError } from '../text/regex/backtracking';
import { compileExtendedPattern, MATCH_STEPS_MAX, matchForOneTurn, matchSteps } from '../text/regex/re2';
import { asIs, delayed } from './delayed';
import type { BrokerServices, Handler } from './handler';

type Response = InputOf<typeof ListTransactionsResponse>;
type Listed = Parameters<Parameters<BrokerServices['transactions']['list']>[1]>[0];

/** All state names of Kafka, including those that transactions of this broker never have. */
const stateNames: ReadonlySet<string> = new Set([
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'PrepareEpochFence',
  'Dead',
]);

/**
 * ListTransactions: v0-2.
 *
 * Behaviour: lists the transactional ids that this broker coordinates; clients ask all brokers. State filters
 * that are unknown match nothing and are returned. The pattern has RE2's syntax, or Java's if it has lookarounds or back
 * references. It sees only the ids that the client may describe; one that is too large or too expensive for them gets
 * INVALID_REGULAR_EXPRESSION.
 * Versions: v1 minimum duration (KIP-994); v2 a pattern that must match the whole id (KIP-1152).
 */
export const listTransactions: Handler<ListTransactionsRequest, Response> = {
  apiKey: 66,
  handle(request, context) {
    const { durationFilter, producerIdFilters, stateFilters, transactionalIdPattern } = request;
    const filter = {
      states: stateFilters,
      producerIds: producerIdFilters.map(asProducerId),
      durationMs: saturate(durationFilter),
    };
    const { broker, permissions } = context;
    let isCancelled = false;
    const listMatching = async (): Promise<Response> => {
      const { errorCode, transactions } = await delayed<Listed>((respond) =>
        broker.transactions.list(filter, respond(asIs)),
      );
      let listed = transactions;
      if (transactionalIdPattern) {
        // Whether the pattern is too expensive must not depend on ids that are hidden from the client.
        const ids = transactions
          .map(({ transactionalId }) => transactionalId)
          .filter((id) => permissions.sees(Operation.describe, Resource.transactionalId, id));
        const matched = await matching(transactionalIdPattern, ids, broker.host, () => isCancelled);
        if (matched === null)
          return listTransactions.errorResponse(request, ErrorCode.INVALID_REGULAR_EXPRESSION, context);
        listed = transactions.filter(({ transactionalId }) => matched.has(transactionalId));
      }
      return {
        throttleTimeMs: 0,
        errorCode,
        unknownStateFilters:
          errorCode === ErrorCode.NONE ? stateFilters.filter((name) => !stateNames.has(name)) : [],
        transactionStates: listed,
      };
    };
    return {
      response: listMatching(),
      cancelled: () => {
        isCancelled = true;
      },
    };
  },
  errorResponse: (_request, errorCode) => ({
    throttleTimeMs: 0,
    errorCode,
    unknownStateFilters: [],
    transactionStates: [],
  }),
};

/** Spreads the work over turns of the event loop. null: the expression is invalid or too expensive. */
async function matching(
  expression: string,
  ids: readonly string[],
  host: Pick<Host, 'endOfTurn'>,
  isCancelled: () => boolean,
): Promise<ReadonlySet<string> | null> {
  const matched = new Set<string>();
  /** Returns the index at which to continue, or null. The compiled pattern does not outlive the call. */
  const matchFrom = (start: number): number | null => {
    const pattern = compileExtendedPattern(expression);
    if (typeof pattern === 'string') return null;
    if (start === 0 && ids.some((id) => matchSteps(pattern, id) > MATCH_STEPS_MAX)) return null;
    try {
      return matchForOneTurn(pattern, ids, start, (id) => matched.add(id));
    } catch (error) {
      if (error instanceof PatternTooExpensiveError) return null;
      throw error;
    }
  };
  for (let next = matchFrom(0); next !== null; next = matchFrom(next)) {
    if (next === ids.length) return matched;
    await delayed<void>((respond) => host.endOfTurn(respond(() => {})));
    if (isCancelled()) break;
  }
  return null;
}
