import {
  ErrorCode,
  StreamsGroupTopologyDescriptionUpdateRequest,
  StreamsGroupTopologyDescriptionUpdateResponse,
} from '../../../protocol';
import { startSimulatedBroker } from '../../support/simulated-broker';

test('answers as a Kafka without a plug-in for topologies', async () => {
  const broker = await startSimulatedBroker();
  const response = await broker.request(
    StreamsGroupTopologyDescriptionUpdateRequest,
    StreamsGroupTopologyDescriptionUpdateResponse,
    0,
    {
      groupId: 'g',
      memberId: 'm',
      topologyEpoch: 0,
      topologyDescription: { subtopologies: [], globalStores: [] },
    },
  );
  expect(response).toMatchObject({
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    errorMessage: expect.stringContaining('plugin'),
  });
});
