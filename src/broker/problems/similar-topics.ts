/** Finds the topics whose name a client may have meant. */
import type { MetadataImage, TopicImage } from '../../metadata/types';
import { differsByAtMost } from '../../text/suggest';

/** Bounds the work in a cluster with many topics. */
const COMPARISONS_MAX = 500;

const plain = (name: string): string => name.toLowerCase().replace(/[._\s-]/g, '');
/** `orders-1` and `orders-2`, or `topic-a` and `topic-b`, are a series and not a misspelling. */
const stem = (name: string): string => name.replace(/\d+|[._-][a-z]$|(?<=[a-z])[A-Z]$/g, '');

export function similarTopics(name: string, { topicsByName }: MetadataImage): TopicImage[] {
  const word = plain(name);
  const differencesMax = word.length < 8 ? 1 : 2;
  const similar: TopicImage[] = [];
  let comparisons = 0;
  for (const topic of topicsByName.values()) {
    if (topic.isInternal || Math.abs(topic.name.length - name.length) > 2) continue;
    if (++comparisons > COMPARISONS_MAX) break;
    if (differsByAtMost(word, plain(topic.name), differencesMax) && stem(topic.name) !== stem(name))
      similar.push(topic);
  }
  return similar;
}

const partsOf = (name: string): string[] => name.toLowerCase().match(/[^._-]+/g) ?? [];

export const endsAlike = (name: string, other: string): boolean =>
  partsOf(name).at(-1) === partsOf(other).at(-1);

/** The topics that have all parts of the name in their order, and more: `shop.public.customers` for `shop.customers`. */
export function containingTopics(name: string, { topicsByName }: MetadataImage): TopicImage[] {
  const parts = partsOf(name);
  const last = parts.at(-1);
  if (last === undefined) return [];
  const containing: TopicImage[] = [];
  let comparisons = 0;
  for (const topic of topicsByName.values()) {
    if (topic.isInternal || topic.name.length <= name.length || !topic.name.toLowerCase().includes(last))
      continue;
    if (++comparisons > COMPARISONS_MAX) break;
    const others = partsOf(topic.name);
    const foundCount = others.reduce((count, part) => count + Number(part === parts[count]), 0);
    if (foundCount === parts.length && others.length > parts.length) containing.push(topic);
  }
  return containing.sort(
    (left, right) => Number(endsAlike(name, right.name)) - Number(endsAlike(name, left.name)),
  );
}
