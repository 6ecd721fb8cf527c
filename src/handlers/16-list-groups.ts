import type { InputOf, ListGroupsRequest, ListGroupsResponse } from '../../protocol';
import { asIs, delayed } from './delayed';
import type { Handler } from './handler';

type Response = InputOf<typeof ListGroupsResponse>;

/**
 * ListGroups: v0-5.
 *
 * Behaviour: lists the groups that this broker coordinates; clients ask all brokers.
 * Versions: v4 states and a filter for them; v5 types and a filter for them.
 */
export const listGroups: Handler<ListGroupsRequest, Response> = {
  apiKey: 16,
  handle: ({ statesFilter, typesFilter }, { broker }) => ({
    response: delayed((respond) => {
      // As in Kafka, spaces around states are ignored, but not around types.
      const states = statesFilter.map((state) => state.trim());
      broker.groups.list({ states, types: typesFilter }, respond(asIs));
    }),
  }),
  errorResponse: (_request, errorCode) => ({ errorCode, groups: [] }),
};
