/** The lines of a recording: requests and responses in the order in which they occurred. */
import { ErrorCode, errorName, type ProduceResponse, zeroUuid } from '../../../protocol';
import type { JsonObject } from './readable';

export interface RequestLine {
  readonly ms: number;
  readonly request: number;
  readonly node: number;
  readonly connection: number;
  readonly client: string | null;
  readonly api: string;
  readonly version: number;
  readonly body: JsonObject;
  /** Secrets were removed from the body, so the request cannot be replayed. */
  readonly redacted?: true;
}

/** Names and ids issued by the broker, which a later request may repeat. */
export type IssuedValues = Readonly<Record<string, string | number>>;

export interface ResponseLine {
  readonly ms: number;
  /** Number of the request. */
  readonly answer: number;
  /** Distinct error names. */
  readonly errors: readonly string[];
  readonly given: IssuedValues;
  /** The partitions of a Produce that the node did not lead, as `TOPIC INDEX` with the topic's name or id. */
  readonly misrouted?: readonly string[];
}

/** The last line of a recording that reached its size limit. */
export interface TruncationLine {
  readonly ms: number;
  readonly truncated: string;
}

export type Line = RequestLine | ResponseLine | TruncationLine;

const given = [
  'producerId',
  'producerEpoch',
  'memberId',
  'generationId',
  'memberEpoch',
  'sessionId',
] as const;

export function responseInfo(response: unknown): Pick<ResponseLine, 'errors' | 'given'> {
  const errors = new Set<string>();
  const out: Record<string, string | number> = {};
  if (typeof response !== 'object' || response === null) return { errors: [], given: out };
  const fields = response as Readonly<Record<string, unknown>>;
  for (const name of given) {
    const value = fields[name];
    if (typeof value === 'string' || typeof value === 'number') out[name] = value;
  }
  const visit = (value: unknown): void => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return;
    if (Array.isArray(value)) return value.forEach(visit);
    const { name, topicId } = value as Readonly<Record<string, unknown>>;
    if (typeof name === 'string' && typeof topicId === 'string') out[`topicId of ${name}`] = topicId;
    for (const [key, each] of Object.entries(value)) {
      if (!/errorCode$/i.test(key)) visit(each);
      else if (typeof each === 'number' && each !== 0) errors.add(errorName(each));
    }
  };
  visit(response);
  return { errors: [...errors].sort(), given: out };
}

/** @param response  The result of the Produce handler. */
export function misroutedPartitions(response: unknown): readonly string[] {
  const { responses = [] } = (response ?? {}) as Partial<ProduceResponse>;
  return responses.flatMap(({ name, partitionResponses, topicId }) =>
    partitionResponses
      .filter(({ errorCode }) => errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER)
      .flatMap(({ index }) =>
        [name, topicId].filter((topic) => topic && topic !== zeroUuid).map((topic) => `${topic} ${index}`),
      ),
  );
}
