import type { CheckedTopic, MetadataImage, TopicImage } from '../types';

/** The topic of this name, unless the broker that received the request has authorized it for another one. */
export function checkedTopic(
  image: MetadataImage,
  name: string,
  { checkedId }: CheckedTopic,
): TopicImage | undefined {
  const topic = image.topicsByName.get(name);
  return checkedId === undefined || topic?.id === checkedId ? topic : undefined;
}
