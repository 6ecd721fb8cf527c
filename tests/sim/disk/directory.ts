/**
 * The names of a simulated disk in two versions: as processes see them now, and as a power cut would leave
 * them. Creating, renaming and removing a name is durable only after a sync of its directory, also for the
 * names of new directories.
 */
import assert from 'node:assert/strict';
import type { SeededRandom } from '../random';
import { FileImage, type Losses } from './image';

export type DiskNode = FileImage | Directory;

/** One name set, or removed (null). A rename is two changes with the same fate. */
interface NameChange {
  readonly sequence: number;
  readonly name: string;
  readonly node: DiskNode | null;
  /** The other half of a rename between directories, or within one. */
  readonly outcome: Outcome;
}

/** Drawn once for all halves of one operation, so that a rename is atomic. */
interface Outcome {
  survives: boolean | null;
}

interface Location {
  readonly directory: Directory | undefined;
  readonly name: string;
}

export interface DirectoryLosses extends Losses {
  lostNames: number;
}

export class Directory {
  readonly names = new Map<string, DiskNode>();
  #durableNames = new Map<string, DiskNode>();
  #changes: NameChange[] = [];
  #sequence = 0;

  get hasUnsynced(): boolean {
    return this.#changes.length > 0;
  }

  set(name: string, node: DiskNode | null, outcome: Outcome = { survives: null }): void {
    if (node === null) this.names.delete(name);
    else this.names.set(name, node);
    this.#changes.push({ sequence: ++this.#sequence, name, node, outcome });
  }

  mark(): number {
    return this.#sequence;
  }

  /** Makes every change up to `mark` durable. */
  commit(mark: number): void {
    for (const change of this.#changes) {
      if (change.sequence > mark) break;
      change.outcome.survives = true;
      applyName(this.#durableNames, change);
    }
    this.#changes = this.#changes.filter((change) => change.sequence > mark);
  }

  /** The tree after the death of the process alone: nothing is lost. */
  afterProcessDeath(): Directory {
    const copies = new Map<DiskNode, DiskNode>();
    return this.#copyLive(copies);
  }

  /** An independent copy of the tree as processes see it, all of it durable. */
  snapshot(): Directory {
    const copy = new Directory();
    for (const [name, node] of this.names) copy.#adopt(name, node.snapshot(), true);
    return copy;
  }

  /** The tree as a power cut leaves it; files without a durable name are gone. */
  afterPowerCut(random: SeededRandom, losses: DirectoryLosses): Directory {
    const bias = random.pick([0, 0.3, 0.7, 1]);
    const copies = new Map<DiskNode, DiskNode>();
    return this.#copyDurable(random, bias, losses, copies);
  }

  #copyDurable(
    random: SeededRandom,
    bias: number,
    losses: DirectoryLosses,
    copies: Map<DiskNode, DiskNode>,
  ): Directory {
    for (const change of this.#changes) {
      change.outcome.survives ??= random.chance(bias);
      if (change.outcome.survives) applyName(this.#durableNames, change);
      else losses.lostNames++;
    }
    this.#changes = [];
    const copy = new Directory();
    copies.set(this, copy);
    for (const [name, node] of this.#durableNames) {
      let survivor = copies.get(node);
      if (survivor === undefined) {
        survivor =
          node instanceof FileImage
            ? node.afterPowerCut(random, losses)
            : node.#copyDurable(random, bias, losses, copies);
        copies.set(node, survivor);
      }
      copy.#adopt(name, survivor, true);
    }
    return copy;
  }

  #copyLive(copies: Map<DiskNode, DiskNode>): Directory {
    const copy = new Directory();
    copies.set(this, copy);
    const copyOf = (node: DiskNode): DiskNode => {
      let survivor = copies.get(node);
      if (survivor === undefined) {
        survivor = node instanceof FileImage ? node.afterProcessDeath() : node.#copyLive(copies);
        copies.set(node, survivor);
      }
      return survivor;
    };
    for (const [name, node] of this.names) copy.#adopt(name, copyOf(node), false);
    for (const [name, node] of this.#durableNames) copy.#durableNames.set(name, copyOf(node));
    copy.#changes = this.#changes.map((change) => ({
      ...change,
      node: change.node === null ? null : copyOf(change.node),
    }));
    copy.#sequence = this.#sequence;
    return copy;
  }

  #adopt(name: string, node: DiskNode, isDurable: boolean): void {
    this.names.set(name, node);
    if (isDurable) this.#durableNames.set(name, node);
  }
}

function applyName(names: Map<string, DiskNode>, change: NameChange): void {
  if (change.node === null) names.delete(change.name);
  else names.set(change.name, change.node);
}

/** The node at `path` below `root`. */
export function nodeAt(root: Directory, path: string): DiskNode | undefined {
  let node: DiskNode | undefined = root;
  for (let at = 0; at < path.length;) {
    const slash = path.indexOf('/', at);
    const end = slash < 0 ? path.length : slash;
    if (!(node instanceof Directory)) return undefined;
    node = node.names.get(path.slice(at, end));
    at = end + 1;
  }
  return node;
}

/** The directory that has, or would have, the last name of `path`. */
export function placeOf(root: Directory, path: string): Location {
  assert(path !== '', 'the data directory itself is not a name');
  const slash = path.lastIndexOf('/');
  const node = slash < 0 ? root : nodeAt(root, path.slice(0, slash));
  return { directory: node instanceof Directory ? node : undefined, name: path.slice(slash + 1) };
}

/** Moves a name, within a directory or between two, and replaces the target. */
export function renameNode(from: Directory, fromName: string, to: Directory, toName: string): boolean {
  const node = from.names.get(fromName);
  if (node === undefined) return false;
  const outcome: Outcome = { survives: null };
  to.set(toName, node, outcome);
  from.set(fromName, null, outcome);
  return true;
}

/** The bytes that the files below `directory` take. Each write to a disk of bounded size asks for it. */
export function allocatedUnder(directory: Directory): number {
  let sizeBytes = 0;
  for (const node of directory.names.values()) {
    sizeBytes += node instanceof FileImage ? node.allocatedSizeBytes : allocatedUnder(node);
  }
  return sizeBytes;
}

/** Every file reachable from `directory`, with its path. */
export function* filesUnder(directory: Directory, prefix = ''): Generator<[string, FileImage]> {
  for (const [name, node] of directory.names) {
    const path = prefix === '' ? name : `${prefix}/${name}`;
    if (node instanceof FileImage) yield [path, node];
    else yield* filesUnder(node, path);
  }
}
