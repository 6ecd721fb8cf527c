/**
 * Tracks the readers of the pipe on standard output. A process normally learns that they are gone only on its
 * next write, and in `consume | head -1` there may never be one.
 */
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';

const READABLE = 0o400;

export class PipeReaders {
  readonly #pipe: string;
  /** The `/proc` links to the pipe, one for each open read end. */
  #links: readonly string[];

  /** @param pipe  As `/proc` names it: `pipe:[123]`. */
  constructor(pipe: string) {
    this.#pipe = pipe;
    this.#links = linksTo(pipe);
  }

  /**
   * True if there were readers and now there are none. Readers of other users or outside the container are
   * invisible, so never having seen one proves nothing.
   */
  haveGone(): boolean {
    if (this.#links.length === 0) return false;
    if (this.#links.some((link) => targetOf(link) === this.#pipe)) return false;
    // A process may have handed the pipe to another one.
    this.#links = linksTo(this.#pipe);
    return this.#links.length === 0;
  }
}

/** null if standard output is not a pipe, or the system has no `/proc`. */
export function readersOfOutput(): PipeReaders | null {
  const pipe = targetOf('/proc/self/fd/1');
  return pipe?.startsWith('pipe:') === true ? new PipeReaders(pipe) : null;
}

function linksTo(pipe: string): readonly string[] {
  const links: string[] = [];
  for (const id of entriesOf('/proc')) {
    if (!/^\d+$/.test(id)) continue;
    const folder = `/proc/${id}/fd`;
    for (const descriptor of entriesOf(folder)) {
      const link = `${folder}/${descriptor}`;
      // The mode of the link tells which end of the pipe it is.
      if (targetOf(link) === pipe && ((lstatSync(link, noThrow)?.mode ?? 0) & READABLE) !== 0)
        links.push(link);
    }
  }
  return links;
}

const noThrow = { throwIfNoEntry: false } as const;

/** Errors are ignored: a process may exit during the scan, or belong to another user. */
function entriesOf(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

function targetOf(link: string): string | null {
  try {
    return readlinkSync(link);
  } catch {
    return null;
  }
}
