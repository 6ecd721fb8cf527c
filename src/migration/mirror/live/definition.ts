/** One mirror in the metadata: its settings, its topics, and the changes that brokers make to them. */
import { ErrorCode } from '../../../../protocol';
import { MIRROR_NAME, MIRROR_RESOURCE_TYPE } from '../../../config/mirror-config';
import { configsOf } from '../../../metadata/image';
import type { AlteredResource, Metadata, MetadataImage, Result, TopicImage } from '../../../metadata/types';
import { CopyError } from '../../common/errors';

/** null deletes the key. */
export type Change = readonly [key: string, value: string | null];

/** Keeps a request far below the size of a batch of the metadata log. */
export const CHANGES_PER_REQUEST = 500;

export const alteration = (type: number, name: string, changes: readonly Change[]): AlteredResource => ({
  type,
  name,
  changes: changes.map(([key, value]) => ({
    name: key,
    operation: value === null ? 'delete' : 'set',
    value,
  })),
  replacesAll: false,
  isOfMirror: true,
});

export class Definition {
  #topics: readonly TopicImage[] = [];
  #topicsOf: MetadataImage['topicsByName'] | null = null;

  constructor(
    readonly name: string,
    private readonly metadata: Metadata,
  ) {}

  get settings(): ReadonlyMap<string, string> {
    return configsOf(this.metadata.image, MIRROR_RESOURCE_TYPE, this.name);
  }

  /** The patterns of a setting. */
  list(key: string): readonly string[] {
    return (this.settings.get(key) ?? '').split(',').filter((pattern) => pattern !== '');
  }

  get topics(): readonly TopicImage[] {
    const { topicsByName } = this.metadata.image;
    if (topicsByName !== this.#topicsOf)
      this.#topics = [...topicsByName.values()].filter(
        ({ configs }) => configs.get(MIRROR_NAME) === this.name,
      );
    this.#topicsOf = topicsByName;
    return this.#topics;
  }

  alter(resources: readonly AlteredResource[]): Promise<readonly Result[]> {
    return new Promise((resolve) => this.metadata.alterConfigs({ resources, validateOnly: false }, resolve));
  }

  /** Changes the mirror's own settings. @throws CopyError  A first part may have been applied. */
  async record(changes: readonly Change[]): Promise<void> {
    for (let from = 0; from < changes.length; from += CHANGES_PER_REQUEST) {
      const some = changes.slice(from, from + CHANGES_PER_REQUEST);
      const [result] = await this.alter([alteration(MIRROR_RESOURCE_TYPE, this.name, some)]);
      if (result!.errorCode !== ErrorCode.NONE)
        throw new CopyError(`cannot change the metadata here: ${result!.errorMessage}`);
    }
  }
}
