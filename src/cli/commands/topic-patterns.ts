/** Arguments that name several topics or groups at once. */
import { matcherOf } from '../../migration/common/patterns';
import { ArgumentError } from './output';
import type { Session } from './session';

export const patternsOf = (text: string): readonly string[] =>
  text
    .split(',')
    .map((pattern) => pattern.trim())
    .filter((pattern) => pattern !== '');

/**
 * Replaces each pattern with the topics that it matches, except internal ones. Plain names are not checked.
 *
 * @throws ArgumentError  A pattern matches no topic.
 */
export async function selectTopics(
  { cluster }: Session,
  texts: readonly string[],
): Promise<readonly string[]> {
  const patterns = texts.flatMap(patternsOf);
  if (patterns.length === 0) throw new ArgumentError('Name at least one topic');
  const topics = patterns.some((pattern) => pattern.includes('*'))
    ? (await cluster.describe(null)).topics
    : [];
  const all = topics.flatMap(({ isInternal, name }) => (isInternal ? [] : name)).sort();
  const selected = patterns.flatMap((pattern) => {
    if (!pattern.includes('*')) return pattern;
    const names = all.filter(matcherOf([pattern]));
    if (names.length === 0) throw new ArgumentError(`No topic that you may describe matches ${pattern}`);
    return names;
  });
  return [...new Set(selected)];
}
