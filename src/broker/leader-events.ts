/** Records an event when this broker becomes the leader of a partition that has other replicas. */
import type { Peers } from '../cluster/types';
import type { Partition } from '../partition/types';
import type { EventLog } from '../telemetry/events';

/** The result may be called for any change of a partition. */
export function leaderRecorder(peers: Peers, events: EventLog): (partition: Partition) => void {
  const epochs = new WeakMap<Partition, number>();
  return (partition) => {
    const { index, isLeader, leaderEpoch: epoch, leaderId, replicas, topicName: topic } = partition;
    if (!isLeader || replicas.length < 2 || epochs.get(partition) === epoch) return;
    epochs.set(partition, epoch);
    const down = replicas.filter((nodeId) => nodeId !== leaderId && peers.peer(nodeId)?.isHeard !== true);
    const cause = down.length === 0 ? '' : `; it has no contact with broker ${down.join(', ')}`;
    events.add(
      'info',
      { kind: 'leader-changed', topic, partition: index, epoch },
      `${topic}-${index} is led by broker ${leaderId} from epoch ${epoch}${cause}`,
    );
  };
}
