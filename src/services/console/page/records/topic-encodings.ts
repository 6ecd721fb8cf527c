/** The encodings that a topic's subjects and newest records suggest for a new record. */
import { useEffect, useState } from 'preact/hooks';
import type { SubjectSummary } from '../../server/api';
import { hasSchemas } from '../core/session';
import { type Loaded, useCall } from '../core/use-call';

const SAMPLES = 15;
const TYPING_PAUSE_MS = 400;

export interface TopicEncodings {
  readonly subjects: readonly SubjectSummary[];
  /** The best first. null while they are unknown. */
  readonly key: readonly string[] | null;
  readonly value: readonly string[] | null;
}

/** A missing topic or permission is a result too, but a broker that does not respond gives none. */
const isSettled = ({ data, error }: Loaded<unknown>): boolean =>
  data !== null || (error !== null && ['not-found', 'forbidden', 'invalid'].includes(error.code));

/** @param unreadable  A topic that the user may not read. */
export function useTopicEncodings(typed: string, unreadable: string | null): TopicEncodings {
  const [topic, setTopic] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(() => setTopic(typed), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  const listed = useCall('subjects', hasSchemas.value ? {} : null);
  const newest = useCall('records', topic === unreadable ? null : { topic, limit: SAMPLES });
  const subjects = listed.data?.subjects ?? [];
  const isKnown =
    topic === typed &&
    (!hasSchemas.value || isSettled(listed)) &&
    (topic === unreadable || isSettled(newest));
  const encodingsOf = (side: 'key' | 'value'): string[] => [
    ...(newest.data?.records.some((row) => row[side]?.format === 'connect-json') ? ['connect-json'] : []),
    ...(subjects.some(({ subject }) => subject === `${topic}-${side}`) ? [`subject:${topic}-${side}`] : []),
  ];
  return { subjects, key: isKnown ? encodingsOf('key') : null, value: isKnown ? encodingsOf('value') : null };
}
