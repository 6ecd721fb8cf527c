import type { AddRaftVoterRequest, AddRaftVoterResponse, InputOf } from '../../protocol';
import type { Handler } from './handler';
import { changeVoter } from './voters';

type Response = InputOf<typeof AddRaftVoterResponse>;

/**
 * AddRaftVoter: v0-1.
 *
 * Behaviour: promotes an observer of the metadata log, which may be a broker, to a voter, and responds once
 * it is one. The node is reached at its registered address. The resulting voter set overrides
 * `controller.quorum.voters`.
 * Versions: v1 can request an earlier response, which has no effect here.
 */
export const addRaftVoter: Handler<AddRaftVoterRequest, Response> = {
  apiKey: 80,
  handle: (request, context) => ({
    response: changeVoter(request, { isVoter: true, timeoutMs: request.timeoutMs }, context),
  }),
  errorResponse: (_request, errorCode) => ({ errorCode, errorMessage: null }),
};
