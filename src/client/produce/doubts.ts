/**
 * Settles writes whose outcome is unknown. The log shows how many of the records are stored, and the same producer then
 * sends the others with their original sequences. So the broker stores none twice, even if an earlier request is still
 * on its way.
 */
import { crc32 } from 'node:zlib';
import { Ranges } from '../../text/ranges';

export const SEQUENCES = 2 ** 31;

/** Records of one partition that have consecutive sequences, and that may be stored. */
export interface Doubt {
  /** From `topicMarkOf`. */
  readonly topicMark: string;
  readonly producerId: number;
  readonly partition: number;
  /** Of the first record. */
  readonly sequence: number;
  /** None of them is stored before this offset. */
  readonly offset: number;
  /** Their positions in the input. */
  readonly positions: Ranges;
}

/** Differs for a topic that is created again, and for its copy in another cluster. Kafka before 2.8 has no topic ids. */
export const topicMarkOf = (clusterId: string | null, { id, name }: { id: string; name: string }): string =>
  crc32(`${clusterId} ${name} ${id}`).toString(16).padStart(8, '0');

export const doubtText = ({ offset, partition, positions, producerId, sequence, topicMark }: Doubt): string =>
  [topicMark, producerId, partition, sequence, offset, positions].join(':');

/** null if the text is not from `doubtText`. */
export function parseDoubt(text: string): Doubt | null {
  const match = /^([\da-f]{8}):(\d{1,15}):(\d{1,9}):(\d{1,10}):(\d{1,15}):([\d,-]+)$/.exec(text);
  const positions = match && Ranges.parse(match[6]!);
  if (!positions || positions.has(0) || positions.count >= SEQUENCES / 2 || Number(match[4]) >= SEQUENCES)
    return null;
  const [producerId, partition, sequence, offset] = match.slice(2, 6).map(Number) as [
    number,
    number,
    number,
    number,
  ];
  return { topicMark: match[1]!, producerId, partition, sequence, offset, positions };
}

export const positionsOf = (doubts: readonly Doubt[]): Ranges =>
  Ranges.unionOf(doubts.map(({ positions }) => positions));

/** What the log has of a doubt. */
export interface Stored {
  /** This many records from its beginning are stored, or were until retention or compaction removed them. */
  readonly count: number;
  readonly batches: readonly { readonly baseOffset: number; readonly count: number }[];
  /** Why it is not known whether the other records were ever stored; null if they were not. */
  readonly uncertainty: string | null;
}

/** Doubts are applied to another topic than their own. */
export class WrongTopicError extends Error {
  constructor(topic: string) {
    super(`The earlier attempt wrote to another topic or cluster, or topic ${topic} has been deleted since`);
  }
}

/** The broker cannot tell whether some records were stored, so the user must choose between duplicates and loss. */
export class UndecidableError extends Error {
  /** @param others  The doubts that can be settled. */
  constructor(
    reason: string,
    readonly positions: Ranges,
    readonly others: readonly Doubt[],
  ) {
    super(reason);
  }
}
