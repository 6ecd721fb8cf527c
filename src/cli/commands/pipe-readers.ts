/**
 * The readers of the pipe that is this process's standard output. A process notices only by its next write that they
 * have gone, and in `consume | head -1` there may never be one.
 */
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';

const READABLE = 0o400;

export class PipeReaders {
  readonly #pipe: string;
  /** Links of `/proc` to the pipe, one for each open end that can be read. */
  #links: readonly string[];

  /** @param pipe  As `/proc` names it: `pipe:[123]`. */
  constructor(pipe: string) {
    this.#pipe = pipe;
    this.#links = linksTo(pipe);
  }

  /**
   * True if there were readers and now there are none. Readers of other users or outside of a container cannot be
   * seen, so to have seen none proves nothing.
   */
  haveGone(): boolean {
    if (this.#links.length === 0) return false;
    if (this.#links.some((link) => targetOf(link) === this.#pipe)) return false;
    // A process may have handed the pipe to another one.
    this.#links = linksTo(this.#pipe);
    return this.#links.length === 0;
  }
}

/** null where standard output is no pipe, or the system has no `/proc`. */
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

/** Processes end while they are looked at, and those of others refuse: both have nothing to tell. */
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
