/**
 * Markers of transaction version 1 do not say which transaction they end. The relay rejects a request that its retry to the
 * same node has overtaken, but the retry may have gone to another leader. So such a marker is valid only in the leader
 * epoch for which it was sent.
 */
import type { WriteTxnMarkersRequest } from '../../protocol';
import type { Metadata } from '../metadata/types';

export interface AddressedMarkers extends WriteTxnMarkersRequest {
  /** By topic-partition. */
  readonly leaderEpochs: Readonly<Record<string, number>>;
}

type Leaders = Pick<Metadata, 'image' | 'leadership'>;

function leaderEpochOf(metadata: Leaders, name: string, index: number): number {
  const topic = metadata.image.topicsByName.get(name);
  return topic === undefined ? -1 : metadata.leadership(topic.id, index).leaderEpoch;
}

export function withLeaderEpochs(request: WriteTxnMarkersRequest, metadata: Leaders): AddressedMarkers {
  const leaderEpochs: Record<string, number> = {};
  for (const { topics, transactionVersion } of request.markers) {
    if (transactionVersion >= 2) continue;
    for (const { name, partitionIndexes } of topics)
      for (const index of partitionIndexes)
        leaderEpochs[`${name}-${index}`] = leaderEpochOf(metadata, name, index);
  }
  return { ...request, leaderEpochs };
}

/** The response omits the partitions that are left out, so a coordinator that still waits for them retries. */
export function withoutLateMarkers(
  { leaderEpochs, markers }: AddressedMarkers,
  metadata: Leaders,
): WriteTxnMarkersRequest {
  const isCurrent = (name: string, index: number): boolean => {
    const sentEpoch = leaderEpochs[`${name}-${index}`];
    return sentEpoch === undefined || leaderEpochOf(metadata, name, index) <= sentEpoch;
  };
  return {
    markers: markers.map((marker) => ({
      ...marker,
      topics: marker.topics.map(({ name, partitionIndexes }) => ({
        name,
        partitionIndexes: partitionIndexes.filter((index) => isCurrent(name, index)),
      })),
    })),
  };
}
