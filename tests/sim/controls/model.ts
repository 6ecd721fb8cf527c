/** What a test may expect of the brokers after any sequence of controls. */
import { check } from '../violation';

export type Topic = 'orders' | 'payments';
/** The acknowledged and committed values of each topic, in order. */
export type Contents = Readonly<Record<Topic, readonly string[]>>;

export const EMPTY: Contents = { orders: [], payments: [] };

export class Model {
  contents = EMPTY;
  readonly snapshots = new Map<string, Contents>();
  readonly #issued = new Set<string>();
  /** The highest epochs that clients have seen, by subject: so far, and before the last reset or restore. */
  readonly #epochs = new Map<string, number>();
  #earlierEpochs: ReadonlyMap<string, number> = new Map();
  #valueCount = 0;
  /** The number of resets and restores so far. */
  rewindCount = 0;

  newValue(): string {
    return `v${++this.#valueCount}`;
  }

  stored(topic: Topic, values: readonly string[]): void {
    this.contents = { ...this.contents, [topic]: [...this.contents[topic], ...values] };
  }

  replaced(contents: Contents): void {
    this.contents = contents;
    this.rewindCount++;
    this.#earlierEpochs = new Map(this.#epochs);
  }

  /** A broker has issued this id, which it must never have done before. */
  issued(id: string): void {
    check(!this.#issued.has(id), () => `${id} was issued twice`);
    this.#issued.add(id);
  }

  /** A broker has reported this epoch, which must exceed all from before the data was replaced. */
  sawEpoch(subject: string, epoch: number): void {
    const earlier = this.#earlierEpochs.get(subject) ?? -1;
    check(epoch > earlier, () => `${subject} is ${epoch}, but a client still holds ${earlier}`);
    this.#epochs.set(subject, Math.max(epoch, this.#epochs.get(subject) ?? -1));
  }
}
