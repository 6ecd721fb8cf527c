import type { InputOf, UnregisterBrokerRequest, UnregisterBrokerResponse } from '../../protocol';
import { delayed } from './delayed';
import type { Handler } from './handler';

type Response = InputOf<typeof UnregisterBrokerResponse>;

/**
 * UnregisterBroker: v0.
 *
 * Behaviour: removes a broker that is gone, so that it gets no new replicas. It registers again if it comes back. A
 * broker that is alive gets INVALID_REQUEST; Kafka removes it.
 */
export const unregisterBroker: Handler<UnregisterBrokerRequest, Response> = {
  apiKey: 64,
  handle: ({ brokerId }, { broker }) => ({
    response: delayed((respond) =>
      broker.metadata.unregisterBroker(
        { brokerId },
        respond(({ errorCode, errorMessage }) => ({ errorCode, errorMessage: errorMessage ?? '' })),
      ),
    ),
  }),
  errorResponse: (_request, errorCode) => ({ errorCode, errorMessage: null }),
};
