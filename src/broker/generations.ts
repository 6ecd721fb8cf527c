/**
 * Detects that the data directory of a node was rolled back (docs/internals/decisions/0022-rollbacks.md). A node counts
 * generations of its directory while it writes, and announces each one when it is durable. Its peers store what
 * they hear, and object when a later process of that node has started below it.
 */
import { type KnownCommit, readGenerations, type WitnessedGeneration, writeGenerations } from '../../storage';
import { json, peerCall } from '../cluster/peer-message';
import type { PeerIdentity, Peers } from '../cluster/types';
import type { Host, Timer } from '../host/host';
import type { Logger } from '../telemetry/logger';

/** Announces the generation of the sender's directory. Returns the generation that a rollback has lost, or null. */
const announceCall = peerCall({
  name: 'generation.announce',
  request: json<Announcement>(),
  response: json<number | null>(),
});

interface Announcement {
  /** The generation that the sender found on its disk, or the one that it took after a rollback. */
  readonly startedAt: number;
  readonly generation: number;
}

/** The delay from a write to the next generation doubles under steady load, since each costs two fsyncs. */
const DELAY_MS_MIN = 100;
const DELAY_MS_MAX = 3_200;
/** Part of the one-second shutdown budget. */
const STOP_TIMEOUT_MS = 200;
const ANNOUNCE_TIMEOUT_MS = 30_000;
const witnessWaitMs = { poll: 2, max: 1_000 } as const;

export interface GenerationsOptions {
  readonly host: Pick<Host, 'disk' | 'monotonic'>;
  readonly peers: Pick<Peers, 'request' | 'onRequest' | 'peers'>;
  readonly logger: Logger;
  /** See `KnownCommits`. They are stored with each generation. */
  readonly commits: { load(commits: readonly KnownCommit[]): void; collect(): readonly KnownCommit[] };
  /** This directory was rolled back. Call `caughtUp` when its replicas can be trusted again. */
  onRolledBack(): void;
}

export class Generations {
  readonly #options: GenerationsOptions;
  readonly #witnessed = new Map<number, WitnessedGeneration>();
  /** The last boot id of each node that was reported as rolled back. */
  readonly #reported = new Map<number, string>();
  #wanted: Announcement = { startedAt: 0, generation: 0 };
  #durable = this.#wanted;
  #isRolledBack = false;
  /** Logs have changed since the last generation began. */
  #hasWritten = false;
  #isDirty = false;
  #isSaving = false;
  #afterSave: (() => void)[] = [];
  #timer: Timer | null = null;
  #delayMs = DELAY_MS_MIN;
  #savedAtMs = Number.NEGATIVE_INFINITY;
  #announcing = 0;
  #isOpen = false;
  #isClosed = false;

  constructor(options: GenerationsOptions) {
    this.#options = options;
    announceCall.handle(options.peers, (announcement, respond, from) =>
      respond(this.#witness(from, announcement)),
    );
  }

  /** Must be complete before the first link is opened. */
  load(done: () => void): void {
    const { host, logger, onRolledBack } = this.#options;
    readGenerations(host.disk, ({ commits = [], generation, isRolledBack, peers }) => {
      if (this.#isClosed) return;
      this.#options.commits.load(commits);
      this.#wanted = this.#durable = { startedAt: generation, generation };
      for (const peer of peers) this.#witnessed.set(peer.nodeId, peer);
      this.#isRolledBack = isRolledBack;
      this.#isOpen = true;
      if (isRolledBack) {
        logger.warn('The data directory was rolled back, and its replicas have not all caught up yet');
        onRolledBack();
      }
      done();
    });
  }

  /** Some peer has not responded to an announcement yet, and may object. */
  get isAnnouncing(): boolean {
    return this.#announcing > 0;
  }

  /** Lets the nodes that this one can reach object, before its replicas vote. */
  async whenWitnessed(links: { readonly isConnecting: boolean }): Promise<void> {
    const { monotonic } = this.#options.host;
    const endMs = monotonic.nowMs() + witnessWaitMs.max;
    while ((links.isConnecting || this.isAnnouncing) && monotonic.nowMs() < endMs)
      await new Promise<void>((resolve) => monotonic.after(witnessWaitMs.poll, resolve));
  }

  /** The response arrives before that peer's response to any later request for a vote. */
  onPeerUp({ nodeId }: PeerIdentity): void {
    this.#announce(nodeId, () => {});
  }

  /** The node may return with an older directory, and this one may be restarted before that. */
  onPeerDown(): void {
    if (this.#isDirty) this.#save();
  }

  /** An entry or a vote became durable. */
  readonly noteWrite = (): void => {
    if (this.#hasWritten) return;
    this.#hasWritten = true;
    this.#schedule();
  };

  caughtUp(): void {
    this.#options.logger.info('All replicas have caught up after the rollback of the data directory');
    this.#isRolledBack = false;
    this.#save();
  }

  /**
   * Before an orderly stop: `done` when the peers know a generation that covers all writes so far. The caller limits the
   * wait for the disk.
   */
  announceLast(done: () => void): void {
    this.#save(() => {
      let missing = 1;
      const timeout = this.#options.host.monotonic.after(STOP_TIMEOUT_MS, () => {
        missing = Number.POSITIVE_INFINITY;
        done();
      });
      const over = (): void => {
        if (--missing > 0) return;
        timeout.cancel();
        done();
      };
      for (const { identity, isHeard } of this.#options.peers.peers()) {
        if (!isHeard) continue;
        missing++;
        this.#announce(identity.nodeId, over);
      }
      over();
    });
  }

  /** `done` when what was witnessed is on the disk, or could not be written. */
  close(done: () => void): void {
    this.#isClosed = true;
    this.#hasWritten = false;
    const finish = (): void => {
      this.#isOpen = false;
      this.#timer?.cancel();
      done();
    };
    if (this.#isOpen && (this.#isDirty || this.#isSaving)) this.#save(finish);
    else finish();
  }

  /** Returns the generation that the sender has lost, or null. */
  #witness({ bootId, incarnation, nodeId }: PeerIdentity, announced: Announcement): number | null {
    const { generation, startedAt } = announced;
    const found = this.#witnessed.get(nodeId);
    const known = found?.incarnation === incarnation ? found : undefined;
    if (known !== undefined && known.bootId !== bootId && startedAt < known.generation) {
      if (this.#reported.get(nodeId) !== bootId)
        this.#options.logger.warn(`Node ${nodeId} has started on an older copy of its data directory`);
      this.#reported.set(nodeId, bootId);
      return known.generation;
    }
    if (generation > (known?.generation ?? 0)) {
      this.#witnessed.set(nodeId, { nodeId, incarnation, bootId, generation });
      this.#isDirty = true;
      this.#schedule();
    }
    return null;
  }

  #announce(nodeId: number, done: () => void): void {
    this.#announcing++;
    announceCall.send(this.#options.peers, nodeId, this.#durable, ANNOUNCE_TIMEOUT_MS, (_error, lost) => {
      this.#announcing--;
      if (lost !== null && lost > this.#wanted.startedAt && this.#isOpen) this.#onObjection(nodeId, lost);
      done();
    });
  }

  #onObjection(nodeId: number, lost: number): void {
    const { logger, onRolledBack } = this.#options;
    logger.warn(
      `The data directory was rolled back: it has generation ${this.#wanted.startedAt}, and node ${nodeId} has seen ${lost}. ` +
        'Its replicas neither vote nor lead until they have been compared with the other copies. ' +
        'Records that only this node had are lost.',
    );
    const generation = Math.max(this.#wanted.generation, lost) + 1;
    this.#wanted = { startedAt: generation, generation };
    this.#isRolledBack = true;
    onRolledBack();
    this.#save();
  }

  #schedule(): void {
    if (this.#timer !== null || !this.#isOpen) return;
    const { monotonic } = this.#options.host;
    const isSteady = this.#isSaving || monotonic.nowMs() - this.#savedAtMs < DELAY_MS_MIN;
    this.#delayMs = isSteady ? Math.min(2 * this.#delayMs, DELAY_MS_MAX) : DELAY_MS_MIN;
    this.#timer = monotonic.after(this.#delayMs, () => this.#save());
  }

  /** `done` after a write that began at this call or later. */
  #save(done: () => void = () => {}): void {
    this.#timer?.cancel();
    this.#timer = null;
    if (!this.#isOpen) return done();
    this.#afterSave.push(done);
    if (!this.#isSaving) this.#write();
  }

  #write(): void {
    const { host, peers } = this.#options;
    if (this.#hasWritten) this.#wanted = { ...this.#wanted, generation: this.#wanted.generation + 1 };
    const own = this.#wanted;
    const waiting = this.#afterSave.splice(0);
    this.#hasWritten = this.#isDirty = false;
    this.#isSaving = true;
    const { generation } = own;
    const content = {
      generation,
      isRolledBack: this.#isRolledBack,
      peers: [...this.#witnessed.values()],
      commits: this.#options.commits.collect(),
    };
    writeGenerations(host.disk, content, (error) => {
      this.#isSaving = false;
      this.#savedAtMs = host.monotonic.nowMs();
      if (error !== null) {
        // The storage reports a full or failing disk.
        this.#isDirty = true;
        this.#schedule();
      } else if (own !== this.#durable) {
        this.#durable = own;
        for (const { identity, isHeard } of peers.peers()) if (isHeard) this.onPeerUp(identity);
      }
      if (this.#afterSave.length > 0) this.#write();
      for (const done of waiting) done();
    });
  }
}
