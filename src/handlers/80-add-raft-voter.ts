import type { AddRaftVoterRequest, AddRaftVoterResponse, InputOf } from '../../protocol';
import type { Handler } from './handler';
import { changeVoter } from './voters';

type Response = InputOf<typeof AddRaftVoterResponse>;

/**
 * AddRaftVoter: v0-1.
 *
 * Behaviour: gives a vote on the metadata log to a node that follows it, a broker too, and answers when it votes.
 * The node is reached at the address of its registration. The list that results takes the place of
 * `controller.quorum.voters`.
 * Versions: v1 may ask for an earlier answer, and gets the same.
 */
export const addRaftVoter: Handler<AddRaftVoterRequest, Response> = {
  apiKey: 80,
  handle: (request, context) => ({
    response: changeVoter(request, { isVoter: true, timeoutMs: request.timeoutMs }, context),
  }),
  errorResponse: (_request, errorCode) => ({ errorCode, errorMessage: null }),
};
