import {
  type ConsumerProtocolSubscription,
  DecodeError,
  decodeConsumerProtocolSubscription,
} from '../../../protocol';

/** The subscription in the metadata of a classic member; null if it is malformed. */
export function subscriptionOf(metadata: Buffer, version?: number): ConsumerProtocolSubscription | null {
  try {
    return decodeConsumerProtocolSubscription(metadata, version);
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}
