/**
 * The memory of the groups of one shard, without their offsets. Measuring a group takes time in proportion to its
 * size, so each change adds an estimate, and the group is remeasured when the estimates reach half of its size.
 */
import { estimateBytes } from '../../config/memory-estimate';
import type { Group } from './group';

interface Size {
  measuredBytes: number;
  addedBytes: number;
}

/** Counted for a group until it is measured. */
export const NEW_GROUP_BYTES = 1_000;

export class GroupSizes {
  readonly #sizes = new Map<Group, Size>();
  #totalBytes = 0;
  /** Where `refresh` continues. */
  #cursor: Iterator<Group, undefined> | null = null;

  get totalBytes(): number {
    return this.#totalBytes;
  }

  add(group: Group): void {
    const measuredBytes = NEW_GROUP_BYTES + 2 * group.groupId.length;
    this.#sizes.set(group, { measuredBytes, addedBytes: 0 });
    this.#totalBytes += measuredBytes;
  }

  remove(group: Group): void {
    const { addedBytes, measuredBytes } = this.#sizes.get(group)!;
    this.#totalBytes -= measuredBytes + addedBytes;
    this.#sizes.delete(group);
  }

  clear(): void {
    this.#sizes.clear();
    this.#totalBytes = 0;
  }

  /** The group has changed, and may have grown by about `bytes`. */
  changed(group: Group | undefined, bytes: number): void {
    const size = group && this.#sizes.get(group);
    if (size === undefined) return;
    size.addedBytes += bytes;
    this.#totalBytes += bytes;
    if (size.addedBytes > size.measuredBytes / 2) this.#measure(group!);
  }

  /** Measures the next groups in turn, to notice members that have left. Returns the bytes that it measured. */
  refresh(bytesMax: number): number {
    let bytes = 0;
    for (let left = this.#sizes.size; left > 0 && bytes < bytesMax; left--) {
      let group = this.#cursor?.next().value;
      if (group === undefined) {
        this.#cursor = this.#sizes.keys();
        group = this.#cursor.next().value!;
      }
      bytes += this.#measure(group);
    }
    return bytes;
  }

  #measure(group: Group): number {
    const size = this.#sizes.get(group)!;
    const bytes = estimateBytes(group);
    this.#totalBytes += bytes - size.measuredBytes - size.addedBytes;
    size.measuredBytes = bytes;
    size.addedBytes = 0;
    return bytes;
  }
}
