/**
 * The replicated machine of the metadata log. It keeps two images: the controller needs every appended
 * record, so that no name is used twice; all other readers get the newest image whose records are committed.
 */
import { ResourceType } from '../../config/config-entry';
import type { Machine, MachineRecord } from '../../replicated/machine';
import type { ControllerState } from '../controller/state';
import { DeletedEpochs } from '../deleted-epochs';
import { DeletedTopics } from '../deleted-topics';
import { type ClusterImage, emptyImage, ImageEdit } from '../image';
import { decodeMetadataRecord, type MetadataRecord } from '../records';
import { removesSecret } from '../secrets';
import { collisionKey } from '../topic-names';
import type { TopicImage } from '../types';

/** Among the names of deleted topics, it stands for deletions whose names are unknown. */
export const ANY_TOPIC = '';
/** The other subjects of `ImageDelta.lastChanges`. No topic has these names. */
export const TOPICS_AND_SETTINGS = '/all';
export const GROUP_SETTINGS = '/groups';

/** The difference between two published images. */
export interface ImageDelta {
  /** New topics and those with new partitions or settings, in their new state. */
  readonly changed: readonly TopicImage[];
  /** Topics of the earlier image that were deleted. */
  readonly removed: readonly TopicImage[];
  /**
   * For each subject, the end offset of the last batch between the images that changed it. The subjects are the constants
   * above and the names in all deletions, even of topics that neither image has. A snapshot adds `ANY_TOPIC`.
   */
  readonly lastChanges: ReadonlyMap<string, number>;
  /** Types (config-entry.ts) of other resources whose settings changed. */
  readonly configuredTypes: ReadonlySet<number>;
  /** The new image does not descend from the earlier one: see `MetadataMachine.changeHistory`. */
  readonly isOtherHistory?: true;
}

/** An image, and what its last batch changed. */
interface ImageVersion {
  readonly image: ClusterImage;
  /** Ids of topics. */
  readonly touched: Set<string>;
  readonly configured: Set<number>;
  readonly lastChanges: Map<string, number>;
}

export class MetadataMachine implements Machine, ControllerState {
  image: ClusterImage;
  nextProducerId = 0;
  /** The offset of the last record that removed or replaced a secret; -1: none. */
  secretRemovalOffset = -1;
  readonly namesByCollisionKey = new Map<string, Set<string>>();
  readonly deletedEpochs: DeletedEpochs;
  /** A replay that is overtaken by a snapshot must restart, or it would skip that snapshot as redundant. */
  readonly prunesItsLog = true;
  /** Survives `reset`, as `committedImage` does. */
  readonly deletedTopics = new DeletedTopics();
  /** The newest committed image. Goes back only with `changeHistory`, not while the log is replayed again. */
  committedImage: ClusterImage;
  /** Called before each record. A batch is replayed in one turn, and may have tens of thousands. */
  onRecord = (): void => {};
  readonly #clusterId: string;
  readonly #onImage: (image: ClusterImage, delta: ImageDelta) => void;
  #edit: ImageEdit | null = null;
  /** Ids of topics that the current batch changes. */
  #touched = new Set<string>();
  /** Types of resources whose settings the current batch changes. */
  #configured = new Set<number>();
  /** Names of the topics that the current batch deletes. */
  #deleted = new Set<string>();
  /** The current batch repeats known state. */
  #isRepeated = false;
  /** Uncommitted images, oldest first. */
  #versions: ImageVersion[] = [];
  /** See `changeHistory`; null while the published image belongs to the history of the log. */
  #otherHistoryOffset: number | null = null;

  /**
   * @param onImage        Called after the committed image was replaced.
   * @param deletedEpochs  Empty.
   */
  constructor(
    clusterId: string,
    onImage: (image: ClusterImage, delta: ImageDelta) => void,
    deletedEpochs = new DeletedEpochs(),
  ) {
    this.deletedEpochs = deletedEpochs;
    this.#clusterId = clusterId;
    this.#onImage = onImage;
    this.image = emptyImage(clusterId);
    this.committedImage = this.image;
  }

  replay(record: MachineRecord, offset: number): void {
    if (this.#isRepeated) return;
    this.onRecord();
    const decoded = decodeMetadataRecord(record.value, offset);
    // Needed only as the first record of a shortened log; readers of the earlier log have this state already.
    if (decoded.kind === 'snapshot') {
      this.#isRepeated = this.image.endOffset > 0;
      if (!this.#isRepeated) this.#restore(decoded.deletedEpochs ?? []);
      for (const topicId of decoded.deletedTopicIds ?? []) this.deletedTopics.add(topicId);
    }
    if (removesSecret(decoded, this.image)) this.secretRemovalOffset = offset;
    this.#edit ??= new ImageEdit(this.image);
    this.#edit.apply(decoded);
    switch (decoded.kind) {
      case 'topic':
        this.#touched.add(decoded.topicId);
        this.deletedTopics.forget(decoded.topicId);
        this.#rememberName(decoded.name);
        return;
      case 'partition':
        this.#touched.add(decoded.topicId);
        return;
      case 'topic-config':
        this.#touched.add(this.#edit.topicIdOf(decoded.topicName));
        return;
      case 'resource-config':
        this.#configured.add(decoded.resourceType);
        return;
      case 'remove-topic':
        this.#touched.add(decoded.topicId);
        this.deletedTopics.add(decoded.topicId);
        this.#forgetTopic(decoded);
        return;
      case 'producer-ids':
        this.nextProducerId = decoded.nextProducerId;
        return;
      default:
    }
  }

  endBatch(endOffset: number): void {
    this.#isRepeated = false;
    this.image = (this.#edit ?? new ImageEdit(this.image)).done(endOffset);
    const subjects = subjectsOf(this.#touched, this.#configured, this.#deleted);
    this.#versions.push({
      image: this.image,
      touched: this.#touched,
      configured: this.#configured,
      lastChanges: new Map(subjects.map((subject) => [subject, endOffset])),
    });
    this.#edit = null;
    this.#touched = new Set();
    this.#configured = new Set();
    this.#deleted = new Set();
  }

  /** Without this, loading a long log would keep the image of every batch in memory. */
  skipEarlierStates(): void {
    const [first, ...later] = this.#versions;
    if (first === undefined) return;
    for (const { configured, lastChanges, touched } of later) {
      for (const topicId of touched) first.touched.add(topicId);
      for (const type of configured) first.configured.add(type);
      for (const [subject, endOffset] of lastChanges) first.lastChanges.set(subject, endOffset);
    }
    this.#versions = [{ ...first, image: this.image }];
  }

  committed(endOffset: number): void {
    const uncommittedAt = this.#versions.findIndex(({ image }) => image.endOffset > endOffset);
    const versions = this.#versions.splice(0, uncommittedAt < 0 ? this.#versions.length : uncommittedAt);
    const next = versions.at(-1)?.image;
    if (this.#otherHistoryOffset !== null) {
      if (next !== undefined && next.endOffset >= this.#otherHistoryOffset) this.#publishOtherHistory(next);
      return;
    }
    // Ignores images that are older than the published one, which occur when the log is replayed again.
    if (next === undefined || next.endOffset <= this.committedImage.endOffset) return;
    const previous = this.committedImage;
    this.committedImage = next;
    const touched = new Set(versions.flatMap((version) => [...version.touched]));
    const configuredTypes = new Set(versions.flatMap((version) => [...version.configured]));
    const lastChanges = new Map(versions.flatMap((version) => [...version.lastChanges]));
    this.#onImage(next, { ...deltaOf(touched, previous, next), configuredTypes, lastChanges });
  }

  /** The log was replaced by another history. Its image is published once it is committed up to `endOffset`. */
  changeHistory(endOffset: number): void {
    this.#otherHistoryOffset = endOffset;
    this.#versions = [];
  }

  #publishOtherHistory(next: ClusterImage): void {
    const previous = this.committedImage;
    this.committedImage = next;
    this.#otherHistoryOffset = null;
    const touched = new Set([...previous.topicsById.keys(), ...next.topicsById.keys()]);
    const resources = [...previous.resources.values(), ...next.resources.values()];
    const configuredTypes = new Set(resources.map(({ type }) => type));
    const subjects = subjectsOf(touched, configuredTypes, new Set([ANY_TOPIC]));
    this.#onImage(next, {
      ...deltaOf(touched, previous, next),
      configuredTypes,
      lastChanges: new Map(subjects.map((subject) => [subject, next.endOffset])),
      isOtherHistory: true,
    });
  }

  reset(): void {
    this.image = emptyImage(this.#clusterId);
    this.nextProducerId = 0;
    this.secretRemovalOffset = -1;
    this.namesByCollisionKey.clear();
    this.deletedEpochs.clear();
    this.#edit = null;
    this.#isRepeated = false;
    this.#versions = [];
    this.#touched = new Set();
    this.#configured = new Set();
    this.#deleted = new Set();
  }

  /** A snapshot lists all existing topics. A topic of the published image that it omits was deleted before it. */
  #restore(deletedEpochs: Parameters<DeletedEpochs['restore']>[0]): void {
    this.deletedEpochs.restore(deletedEpochs);
    this.#deleted.add(ANY_TOPIC);
    for (const topicId of this.committedImage.topicsById.keys()) this.#touched.add(topicId);
    for (const { type } of this.committedImage.resources.values()) this.#configured.add(type);
  }

  #rememberName(name: string): void {
    const key = collisionKey(name);
    if (key === null) return;
    const names = this.namesByCollisionKey.get(key);
    if (names === undefined) this.namesByCollisionKey.set(key, new Set([name]));
    else names.add(name);
  }

  #forgetTopic({ topicId, leaderEpoch = -1 }: Extract<MetadataRecord, { kind: 'remove-topic' }>): void {
    const name = this.image.topicsById.get(topicId)?.name;
    if (name === undefined) return;
    this.#deleted.add(name);
    this.deletedEpochs.deleted(name, leaderEpoch);
    const key = collisionKey(name);
    if (key !== null) this.namesByCollisionKey.get(key)?.delete(name);
  }
}

/** Registrations and producer ids have no subject. */
function subjectsOf(
  touched: ReadonlySet<string>,
  configuredTypes: ReadonlySet<number>,
  deletedNames: ReadonlySet<string>,
): string[] {
  const subjects = [...deletedNames];
  if (configuredTypes.has(ResourceType.group)) subjects.push(GROUP_SETTINGS);
  if (touched.size + configuredTypes.size + deletedNames.size > 0) subjects.push(TOPICS_AND_SETTINGS);
  return subjects;
}

function deltaOf(
  touched: ReadonlySet<string>,
  previous: ClusterImage,
  next: ClusterImage,
): Pick<ImageDelta, 'changed' | 'removed'> {
  const changed: TopicImage[] = [];
  const removed: TopicImage[] = [];
  for (const topicId of touched) {
    const before = previous.topicsById.get(topicId);
    const after = next.topicsById.get(topicId);
    if (after !== undefined && after !== before) changed.push(after);
    else if (after === undefined && before !== undefined) removed.push(before);
  }
  return { changed, removed };
}
