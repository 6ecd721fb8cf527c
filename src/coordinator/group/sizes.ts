/**
 * The memory of the groups of one shard, without their offsets. Measuring a group takes time in proportion to its
 * size, so each change adds an estimate, and the group is remeasured when the estimates reach half of its size.
 */
import { estimateBytes, MAP_SLOT_BYTES } from '../../config/memory-estimate';
import type { Group } from './group';

/** An upper estimate for a group that has only offsets. */
export const NEW_GROUP_BYTES = 500;

export class GroupSizes {
  readonly #measuredBytes = new Map<Group, number>();
  /** Only the groups that have changed since they were measured. */
  readonly #addedBytes = new Map<Group, number>();
  #totalBytes = 0;
  /** Where `refresh` continues. */
  #cursor: Iterator<Group, undefined> | null = null;

  get totalBytes(): number {
    return this.#totalBytes;
  }

  add(group: Group): void {
    this.#measure(group);
  }

  remove(group: Group): void {
    this.#subtract(group);
    this.#measuredBytes.delete(group);
  }

  clear(): void {
    this.#measuredBytes.clear();
    this.#addedBytes.clear();
    this.#totalBytes = 0;
  }

  /** The group has changed, and may have grown by about `bytes`. */
  changed(group: Group | undefined, bytes: number): void {
    if (group === undefined || !this.#measuredBytes.has(group)) return;
    const addedBytes = (this.#addedBytes.get(group) ?? 0) + bytes;
    this.#addedBytes.set(group, addedBytes);
    this.#totalBytes += bytes;
    if (addedBytes > this.#measuredBytes.get(group)! / 2) this.#measure(group);
  }

  /** Measures the next groups in turn, to notice members that have left. Returns the bytes that it measured. */
  refresh(bytesMax: number): number {
    let bytes = 0;
    for (let left = this.#measuredBytes.size; left > 0 && bytes < bytesMax; left--) {
      let group = this.#cursor?.next().value;
      if (group === undefined) {
        this.#cursor = this.#measuredBytes.keys();
        group = this.#cursor.next().value!;
      }
      bytes += this.#measure(group);
    }
    return bytes;
  }

  #measure(group: Group): number {
    this.#subtract(group);
    const bytes = estimateBytes(group) + 2 * MAP_SLOT_BYTES;
    this.#measuredBytes.set(group, bytes);
    this.#totalBytes += bytes;
    return bytes;
  }

  #subtract(group: Group): void {
    this.#totalBytes -= (this.#measuredBytes.get(group) ?? 0) + (this.#addedBytes.get(group) ?? 0);
    this.#addedBytes.delete(group);
  }
}
