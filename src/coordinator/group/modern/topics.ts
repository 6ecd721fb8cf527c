/** Looks up a group's subscribed topics in the current metadata. */
import type { MetadataImage, TopicImage } from '../../../metadata/types';

/** Ids of the topics that exist. */
export function topicIdsOf(names: Iterable<string>, { topicsByName }: MetadataImage): ReadonlySet<string> {
  const ids = new Set<string>();
  for (const name of names) {
    const id = topicsByName.get(name)?.id;
    if (id !== undefined) ids.add(id);
  }
  return ids;
}

/** Compares two sorted lists of topic names. */
export function sameNames(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((name, at) => name === others[at]);
}

/** Is a hash computed from `checked` still valid? Its inputs are immutable, so comparing references is enough. */
export function isHashCurrent(checked: MetadataImage | null, image: MetadataImage): boolean {
  return checked !== null && checked.topicsByName === image.topicsByName && checked.brokers === image.brokers;
}

/**
 * A number that changes when partitions of these topics appear, move to other racks, or a topic is created,
 * deleted or replaced. It is kept with the epoch of the group (KIP-1101), so that the next coordinator notices a
 * change that it did not see. 0 if none of them exists.
 */
export function hashOfTopics(names: Iterable<string>, image: MetadataImage): number {
  const texts: string[] = [];
  for (const name of new Set(names)) {
    const topic = image.topicsByName.get(name);
    if (topic !== undefined) texts.push(textOf(topic, image));
  }
  return texts.length === 0 ? 0 : hashOf(texts.sort().join('\n'));
}

function textOf({ id, name, partitions }: TopicImage, { brokers }: MetadataImage): string {
  const racks = partitions.map(({ replicas }) =>
    [...new Set(replicas.map((nodeId) => brokers.get(nodeId)?.rack ?? ''))].sort().join(),
  );
  const isAnyKnown = racks.some((rack) => rack !== '');
  return `${id} ${name} ${partitions.length} ${isAnyKnown ? JSON.stringify(racks) : ''}`;
}

/** 52 bits of two hashes after MurmurHash's last step, never 0. */
function hashOf(text: string): number {
  let one = 0x9e37_79b9;
  let other = 0x85eb_ca6b;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    one = Math.imul(one ^ code, 0x9e37_79b1);
    other = Math.imul(other ^ code, 0x5f35_6495);
  }
  one = Math.imul(one ^ (one >>> 16), 0x85eb_ca6b) ^ (other >>> 13);
  other = Math.imul(other ^ (other >>> 16), 0xc2b2_ae35) ^ (one >>> 13);
  return (one >>> 0) * 0x10_0000 + (other >>> 12) || 1;
}
