import { LinkFormatError, LinkReader, type ReceivedFrame } from './frame-reader';
import { FrameKind, LANE_COUNT } from './link-frames';

/** Joins the frames that a `LinkBacklog` has split. */
export class FramePieces {
  readonly #frameSizeBytesMax: number;
  /** By lane. */
  readonly #readers = new Map<number, LinkReader>();

  constructor(frameSizeBytesMax: number) {
    this.#frameSizeBytesMax = frameSizeBytesMax;
  }

  get heldSizeBytes(): number {
    let sizeBytes = 0;
    for (const reader of this.#readers.values()) sizeBytes += reader.heldSizeBytes;
    return sizeBytes;
  }

  /** Returns the frame that this piece completes, or null. @throws LinkFormatError */
  add(piece: ReceivedFrame): ReceivedFrame | null {
    const lane = piece.byte();
    const isFirst = piece.byte() === 1;
    const bytes = piece.bytes();
    piece.end();
    // The sender abandons a frame when its contact ends, which this link may outlive.
    if (isFirst && lane < LANE_COUNT) this.#readers.set(lane, new LinkReader(this.#frameSizeBytesMax));
    const reader = this.#readers.get(lane);
    if (reader === undefined) throw new LinkFormatError(`a piece in lane ${lane}, where no frame has begun`);
    for (let at = 0; at < bytes.length;) {
      const sizeBytes = bytes.copy(reader.readBuffer(), 0, at);
      at += sizeBytes;
      reader.advance(sizeBytes);
      const frame = reader.next();
      if (frame === null) continue;
      if (frame.kind === FrameKind.piece) throw new LinkFormatError('a piece inside a piece');
      this.#readers.delete(lane);
      return frame;
    }
    return null;
  }
}
