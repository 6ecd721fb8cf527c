import { Queue } from '../../storage/store-fixture';
import { Scheduler } from '../scheduler';

/** Runs the operations of a simulated disk. */
export class DiskQueue extends Queue {
  readonly scheduler = new Scheduler();

  override step(count: number): void {
    for (let left = count; left > 0 && this.scheduler.step();) left--;
  }

  override settle(): void {
    this.step(Number.POSITIVE_INFINITY);
  }
}
