import {
  ErrorCode,
  type InputOf,
  type StreamsGroupTopologyDescriptionUpdateRequest,
  type StreamsGroupTopologyDescriptionUpdateResponse,
} from '../../protocol';
import type { Handler } from './handler';

type Response = InputOf<typeof StreamsGroupTopologyDescriptionUpdateResponse>;

const NO_PLUGIN = 'The broker has no streams group topology description plugin configured.';

/**
 * StreamsGroupTopologyDescriptionUpdate: v0.
 *
 * Behaviour: the same as Kafka without `group.streams.topology.description.plugin.class`:
 * UNSUPPORTED_VERSION. No member sends it, because no heartbeat asks for a description.
 */
export const streamsGroupTopologyDescriptionUpdate: Handler<
  StreamsGroupTopologyDescriptionUpdateRequest,
  Response
> = {
  apiKey: 93,
  handle: () => ({ response: { errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage: NO_PLUGIN } }),
  errorResponse: (_request, errorCode) => ({ errorCode }),
};
