/** A broker whose data directory is cordoned keeps its replicas, but gets no new ones (KIP-1066). */
import { ResourceType } from '../config/config-entry';
import { CORDONED_DIRECTORIES } from '../config/dynamic-broker-keys';
import { configsOf } from './image';
import type { BrokerImage, MetadataImage } from './types';

/** A broker has one directory, so every valid entry means that one. */
export function isCordoned(image: MetadataImage, nodeId: number): boolean {
  const altered = configsOf(image, ResourceType.broker, String(nodeId)).get(CORDONED_DIRECTORIES);
  return altered === undefined ? image.brokers.get(nodeId)?.isCordonedInFile === true : altered.trim() !== '';
}

export const uncordonedBrokers = (image: MetadataImage): ReadonlyMap<number, BrokerImage> =>
  new Map([...image.brokers].filter(([id]) => !isCordoned(image, id)));
