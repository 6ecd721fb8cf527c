/**
 * Decides whether this broker may delete by its settings (docs/internals/decisions/0035-old-metadata.md). Nodes report each
 * change at once, so a live link without a report confirms the image, and no message is needed. Only the links that could
 * bring the report count: the one to the controller, or else those to all other brokers.
 */
import type { DeletionGuard } from '../../base/deletion-guard';
import type { MonotonicClock, Timer } from '../../host/host';
import type { Logger } from '../../telemetry/logger';
import { CONFIRMED, type DeletionState, nextState, type Wait } from './deletion-state';
import type { HistoryDispute, QuorumView } from './history-dispute';
import type { MetadataLag } from './lag';

const CHECK_MS = 250;
/** A confirmation lasts this long. A longer time between two checks means that the process was paused. */
const AGE_MS_MAX = 2_000;
/** The first report of a link is still under way at its first check. */
const CONTROLLER_CHECKS_MIN = 2;
/** The brokers may all have been paused, and the controller gets this long to make contact again. */
const BROKERS_CHECKS_MIN = 8;

export interface ImageConfirmationOptions {
  readonly clock: MonotonicClock;
  readonly logger: Logger;
  readonly view: QuorumView;
  readonly lag: Pick<MetadataLag, 'isBehind'>;
  readonly dispute: HistoryDispute;
  /** This broker or a peer has a full disk. Peers count because only a leader applies retention. */
  readonly isSpaceAwaited: () => boolean;
}

export class ImageConfirmation implements DeletionGuard {
  readonly #options: ImageConfirmationOptions;
  #state: DeletionState = CONFIRMED;
  #timer: Timer | null = null;
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #confirmedAtMs = Number.NEGATIVE_INFINITY;
  /** These count consecutive checks with each kind of contact. */
  #controllerChecks = 0;
  #brokersChecks = 0;
  /** Each is logged once for each wait, because a disk may fill and empty many times. */
  readonly #logged = new Set<Wait>();

  constructor(options: ImageConfirmationOptions) {
    this.#options = options;
  }

  start(): void {
    // A broker that starts has just received the controller's image.
    this.#checkedAtMs = this.#confirmedAtMs = this.#options.clock.nowMs();
    this.#controllerChecks = CONTROLLER_CHECKS_MIN;
    this.#planCheck();
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** The image was confirmed recently, no change has been reported since, and nothing points to another history. */
  get isConfirmed(): boolean {
    const { clock, dispute, lag } = this.#options;
    return clock.nowMs() - this.#confirmedAtMs <= AGE_MS_MAX && !lag.isBehind && !dispute.isSuspected;
  }

  /**
   * Stricter than `isConfirmed` about links: the contact exists now, and has lasted long enough for missed changes to arrive.
   * Changes of users and ACLs are not reported.
   */
  get isInContact(): boolean {
    if (this.#wasPaused) return false;
    if (this.#controllerChecks >= CONTROLLER_CHECKS_MIN && this.#reachesController) return true;
    return this.#brokersChecks >= BROKERS_CHECKS_MIN && this.#missingBrokerIds.length === 0;
  }

  /** What has happened since the last check can end an override, but not begin one. */
  get mayDelete(): boolean {
    const wait = this.#wait;
    return wait === null || (wait === 'overridden' && this.#state.name === wait && !this.#wasPaused);
  }

  /** Deletions have waited for longer than is routine. */
  get isSuspended(): boolean {
    const { name } = this.#state;
    return name !== 'confirmed' && name !== 'waiting' && !this.#wasPaused && !this.mayDelete;
  }

  /** null if the image is confirmed. */
  get #wait(): Wait | null {
    if (this.isConfirmed) return null;
    const { dispute, isSpaceAwaited, lag } = this.#options;
    if (dispute.hasOtherHistory || dispute.isRejected) return 'disputed';
    if (lag.isBehind) return 'behind';
    return isSpaceAwaited() && !dispute.isSuspected ? 'overridden' : 'unconfirmed';
  }

  get #wasPaused(): boolean {
    return this.#options.clock.nowMs() - this.#checkedAtMs > AGE_MS_MAX;
  }

  #planCheck(): void {
    this.#timer = this.#options.clock.after(CHECK_MS, () => {
      this.#check();
      this.#planCheck();
    });
  }

  #check(): void {
    const { clock, dispute } = this.#options;
    // A check that follows a pause sees the links from before the pause.
    const wasPaused = this.#wasPaused;
    this.#checkedAtMs = clock.nowMs();
    dispute.check();
    const counts = !wasPaused && !dispute.isSuspected;
    if (!counts) this.#confirmedAtMs = Number.NEGATIVE_INFINITY;
    this.#controllerChecks = counts && this.#reachesController ? this.#controllerChecks + 1 : 0;
    this.#brokersChecks = counts && this.#missingBrokerIds.length === 0 ? this.#brokersChecks + 1 : 0;
    if (this.#controllerChecks >= CONTROLLER_CHECKS_MIN || this.#brokersChecks >= BROKERS_CHECKS_MIN)
      this.#confirmedAtMs = this.#checkedAtMs;
    this.#state = nextState(this.#state, this.#wait, wasPaused);
    this.#log();
  }

  /** A controller that has lost its majority may have a successor. */
  get #reachesController(): boolean {
    const { fitness, nodeId, voterIds } = this.#options.view;
    const controllerId = this.#options.view.controllerId();
    if (controllerId < 0 || !fitness.reaches(nodeId, controllerId)) return false;
    const voters = voterIds();
    return 2 * voters.filter((id) => fitness.reaches(controllerId, id)).length > voters.length;
  }

  /** A broker that is fenced in this image may have returned on the other side of a split. */
  get #missingBrokerIds(): number[] {
    const { fitness, image, nodeId } = this.#options.view;
    return [...image().brokers.keys()].filter((id) => !fitness.reaches(nodeId, id));
  }

  #log(): void {
    const { logger, view } = this.#options;
    // A dedicated controller has no records.
    if (!view.image().brokers.has(view.nodeId)) return;
    const wait = this.#state.name;
    if (wait === 'waiting') return;
    if (wait === 'confirmed') {
      if (this.#logged.size === 0) return;
      this.#logged.clear();
      logger.info('The settings of this broker are confirmed again, and retention continues');
      return;
    }
    if (this.#logged.has(wait)) return;
    this.#logged.add(wait);
    if (wait === 'overridden')
      logger.warn(
        'A disk is full, so this broker applies retention, the size cap and compaction with its last known settings, although no controller has confirmed them',
      );
    else
      logger.warn(
        `This broker has suspended retention, the size cap, compaction and the expiry of producers and offsets, because ${this.#reasonFor(wait)}`,
      );
  }

  #reasonFor(wait: Exclude<Wait, 'overridden'>): string {
    const { dissenterIds, hasOtherHistory, isSuspected } = this.#options.dispute;
    if (wait === 'behind') return 'other nodes have newer metadata';
    if (wait === 'disputed') {
      const who = hasOtherHistory
        ? "its metadata has another history than the controller's"
        : `these nodes reject the controller's metadata: ${dissenterIds.join(', ')}`;
      return `${who}. See docs/operate/restored-disks.md`;
    }
    const missing = this.#missingBrokerIds.join(', ');
    if (isSuspected || missing === '') return 'some node does not follow the controller yet';
    return `it reaches neither a controller nor these brokers, which may have newer settings: ${missing}. If a disk becomes full, the last known settings apply`;
  }
}
