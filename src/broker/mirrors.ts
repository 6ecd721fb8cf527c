/** Loads the code of mirrors when the metadata first has a running one. */
import { MIRROR_RESOURCE_TYPE, MIRROR_STATE } from '../config/mirror-config';
import type { MirrorContext } from '../mirror/live/context';
import type { Mirrors } from '../mirror/live/mirrors';

export class LazyMirrors {
  #mirrors: Mirrors | null = null;
  #isLoading = false;
  #isClosed = false;

  constructor(private readonly context: () => MirrorContext) {}

  /** Call it after the start, and when the settings of a mirror have changed. */
  update(): void {
    if (this.#isClosed || this.#isLoading) return;
    if (this.#mirrors !== null) return this.#mirrors.update();
    const context = this.context();
    const isNeeded = [...context.services.metadata.image.resources.values()].some(
      ({ configs, type }) => type === MIRROR_RESOURCE_TYPE && configs.get(MIRROR_STATE) !== 'promoted',
    );
    if (!isNeeded) return;
    this.#isLoading = true;
    import('../mirror/mirror').then(
      ({ createMirrors }) => {
        this.#mirrors = createMirrors(context);
        this.#isLoading = false;
        this.update();
      },
      (error: Error) => context.logger.error(`Mirrors cannot be loaded: ${error.message}`),
    );
  }

  /** See `BrokerServices.mirrors`. */
  statusOf(name: string): Iterable<readonly [string, string]> {
    return this.#mirrors?.statusOf(name) ?? [];
  }

  close(): void {
    this.#isClosed = true;
    this.#mirrors?.close();
  }
}
