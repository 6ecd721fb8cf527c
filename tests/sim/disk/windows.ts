/**
 * The file rules of Windows, in their strictest form, as on FAT and network drives:
 *
 * - A file that any program has open cannot be replaced by a rename.
 * - A removed file keeps its name until its last handle is closed. Meanwhile the name cannot be opened or created, and its
 *   directory is not empty.
 * - A virus scanner holds files for a while, and shares them with no rename, removal or writer.
 */
import { SeededRandom } from '../random';
import type { Scheduler } from '../scheduler';
import type { DiskNode } from './directory';
import type { DiskStatistics } from './faults';

export interface Scanner {
  /** A stream of its own, so that the draws of the run do not depend on it. */
  readonly random: SeededRandom;
  /** Probability that an operation finds a file newly held. */
  readonly rate: number;
  readonly meanHoldMs: number;
}

export function drawScanner(seed: number): Scanner {
  const random = new SeededRandom(~seed);
  return { random, rate: random.pick([0.02, 0.1, 0.3]), meanHoldMs: random.pick([2, 20, 100]) };
}

/** The open files of one process, and those of the scanner. */
export class WindowsFiles {
  readonly #scheduler: Scheduler;
  readonly #statistics: DiskStatistics;
  readonly #handleCounts = new Map<DiskNode, number>();
  readonly #heldUntilMs = new WeakMap<DiskNode, number>();
  /** Removed files that are still open, by path. */
  readonly #pending = new Map<string, DiskNode>();

  constructor(
    readonly scanner: Scanner,
    scheduler: Scheduler,
    statistics: DiskStatistics,
  ) {
    this.#scheduler = scheduler;
    this.#statistics = statistics;
  }

  opened(node: DiskNode): void {
    this.#handleCounts.set(node, (this.#handleCounts.get(node) ?? 0) + 1);
  }

  closed(node: DiskNode): void {
    const count = this.#handleCounts.get(node)! - 1;
    if (count > 0) return void this.#handleCounts.set(node, count);
    this.#handleCounts.delete(node);
    for (const [path, pending] of this.#pending) if (pending === node) this.#pending.delete(path);
  }

  removed(path: string, node: DiskNode): void {
    if (this.#handleCounts.has(node)) this.#pending.set(path, node);
  }

  hasPendingIn(directory: string): boolean {
    return [...this.#pending.keys()].some((path) => path.startsWith(`${directory}/`));
  }

  refusesOpen(path: string, node: DiskNode | undefined): boolean {
    return this.#counted(this.#pending.has(path) || (node !== undefined && this.#isScanned(node)));
  }

  refusesRename(moved: DiskNode, to: string, replaced: DiskNode | undefined): boolean {
    const isTargetOpen =
      replaced === undefined
        ? this.#pending.has(to)
        : this.#handleCounts.has(replaced) || this.#isScanned(replaced);
    return this.#counted(isTargetOpen || this.#isScanned(moved));
  }

  refusesRemoval(node: DiskNode): boolean {
    return this.#counted(this.#isScanned(node));
  }

  #isScanned(node: DiskNode): boolean {
    const { meanHoldMs, random, rate } = this.scanner;
    const { nowMs } = this.#scheduler;
    if (nowMs < (this.#heldUntilMs.get(node) ?? 0)) return true;
    if (!random.chance(rate)) return false;
    this.#heldUntilMs.set(node, nowMs + random.exponential(meanHoldMs));
    return true;
  }

  #counted(isRefused: boolean): boolean {
    if (isRefused) this.#statistics.heldFiles++;
    return isRefused;
  }
}
