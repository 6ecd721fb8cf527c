/**
 * Allocates unique numbers. The journal identifies a log by its number and a segment by its generation, so
 * neither may ever be reused.
 */
export class Numbers {
  nextLogNumber: number;
  nextSegmentGeneration: number;

  constructor(start: { readonly nextLogNumber: number; readonly nextSegmentGeneration: number }) {
    this.nextLogNumber = start.nextLogNumber;
    this.nextSegmentGeneration = start.nextSegmentGeneration;
  }

  takeLogNumber(): number {
    return this.nextLogNumber++;
  }

  takeGeneration(): number {
    return this.nextSegmentGeneration++;
  }

  /** The journal or a manifest uses these, so that later ones must be higher. */
  skipUsed(used: { readonly logNumber?: number; readonly generation?: number }): void {
    const { logNumber = 0, generation = 0 } = used;
    this.nextLogNumber = Math.max(this.nextLogNumber, logNumber + 1);
    this.nextSegmentGeneration = Math.max(this.nextSegmentGeneration, generation + 1);
  }
}
