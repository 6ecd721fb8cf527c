/** Reads the health of all connectors for the metrics, with the broker's own permissions. */
import { READ_MEMORY_BYTES } from '../../../client/cdc/connect-topics';
import { readConnect, STATE_BYTES } from '../../../client/cdc/connectors';
import { brokerCaller } from '../../../security/principal';
import { CONSOLE_CLIENT_ID } from '../../../telemetry/reports';
import { clientFor } from '../../admin/client';
import { httpMemoryOf } from '../../admin/memory';
import { type CheckConnect, isCompacted } from '../../admin/metrics/connect-watch';

const TIMEOUT_MS = 10_000;

export const checkConnect: CheckConnect = async (broker, known) => {
  const { services } = broker;
  const memory = httpMemoryOf(services).open('metrics');
  const cluster = clientFor(broker, brokerCaller, {
    clientId: CONSOLE_CLIENT_ID,
    timeoutMs: TIMEOUT_MS,
    takesTurns: true,
  });
  try {
    const { connectors, problems, workers } = await readConnect(cluster, {
      known,
      nowMs: services.host.brokerTime.nowMs(),
      seesAllGroups: true,
      mayBelong: (topic) => isCompacted(services, topic),
      beforeListing: () => memory.reserveListing('groups', 'topics'),
      beforeReading: async () => {
        await memory.reserve('batch', READ_MEMORY_BYTES + STATE_BYTES);
        await new Promise<void>((resolve) => services.host.endOfTurn(resolve));
      },
    });
    return {
      connectors: connectors.map(({ name, reasons, state, statusTopic, tasks }) => ({
        name,
        statusTopic,
        reasons,
        isPaused: state === 'PAUSED' || state === 'STOPPED',
        taskCount: tasks.length,
        runningTaskCount: tasks.filter((task) => task.state === 'RUNNING').length,
      })),
      workerCount: workers.length,
      isComplete: problems.length === 0,
    };
  } finally {
    cluster.destroy();
    memory.close();
  }
};
