/** Starts compactions, and rebuilds from another replica. Both replace segments by newly written ones. */

import type { Codecs } from '../../protocol/batch';
import { assert } from '../../src/base/assert';
import { Compaction } from '../compact/compaction';
import { Rebuild } from '../compact/rebuild';
import type { RewriteOwner } from '../compact/rewrite-owner';
import type { Disk } from '../disk/disk';
import type { FilePool } from '../disk/file-pool';
import type { DiskGate } from '../disk/gate';
import type { LogDirectories } from '../disk/log-directories';
import type { SpaceWatch } from '../disk/space-watch';
import type { GroupCommit } from '../journal/group-commit';
import type { Log, LogRewrites } from '../log/log';
import type { Numbers } from '../log/numbers';
import type {
  CompactionRequest,
  CompactionResult,
  LogBeginning,
  LogDone,
  LogRebuild,
  LogStoreOptions,
} from '../types';
import type { Checkpointer } from './checkpoint';

export interface RewritesParts {
  readonly disk: Disk;
  readonly directories: LogDirectories;
  readonly files: FilePool;
  readonly gate: DiskGate;
  readonly numbers: Numbers;
  readonly checkpointer: Checkpointer;
  readonly commit: GroupCommit;
  readonly space: SpaceWatch;
}

export class Rewrites implements LogRewrites, RewriteOwner {
  readonly disk: Disk;
  readonly directories: LogDirectories;
  readonly files: FilePool;
  readonly gate: DiskGate;
  readonly numbers: Numbers;
  readonly commit: GroupCommit;
  readonly space: SpaceWatch;
  readonly timers: LogStoreOptions['timers'];
  readonly codecs: Codecs | null;
  readonly #checkpointer: Checkpointer;
  readonly #endOfTurn: LogStoreOptions['endOfTurn'];
  readonly #ended: () => void;
  readonly #compactions = new Set<Compaction>();

  /** @param ended  Called when a compaction is over. */
  constructor(parts: RewritesParts, options: LogStoreOptions, ended: () => void) {
    this.disk = parts.disk;
    this.directories = parts.directories;
    this.files = parts.files;
    this.gate = parts.gate;
    this.numbers = parts.numbers;
    this.commit = parts.commit;
    this.space = parts.space;
    this.timers = options.timers;
    this.codecs = options.codecs ?? null;
    this.#checkpointer = parts.checkpointer;
    this.#endOfTurn = options.endOfTurn;
    this.#ended = ended;
  }

  nextTurn(run: () => void): { cancel(): void } {
    if (this.#endOfTurn === undefined) return this.timers.after(0, run);
    let isCancelled = false;
    this.#endOfTurn(() => {
      if (!isCancelled) run();
    });
    return {
      cancel() {
        isCancelled = true;
      },
    };
  }

  get isClosing(): boolean {
    return this.commit.isClosing || this.commit.failure !== null;
  }

  /** Compactions that have not ended. */
  get compactionCount(): number {
    return this.#compactions.size;
  }

  compact(log: Log, request: CompactionRequest, done: LogDone<CompactionResult>): void {
    assert(!this.commit.isClosing && !log.isDeleted);
    const compaction: Compaction = new Compaction(log, request, this, (error, result) => {
      this.#compactions.delete(compaction);
      done(error, result);
      this.#ended();
    });
    this.#compactions.add(compaction);
    compaction.start();
  }

  rebuild(log: Log, beginning: LogBeginning): LogRebuild {
    return new Rebuild(log, beginning, this);
  }

  checkpointThen(run: () => void): void {
    this.#checkpointer.whenWritten(run);
    this.commit.formIfIdle();
  }

  /** The store is about to close. */
  stop(): void {
    for (const compaction of this.#compactions) compaction.stop();
  }
}
