/**
 * The frames that wait for the window of a link. A flow, such as the messages of one log, keeps its order. Flows with
 * backlogs of a similar size take turns in one lane, and all lanes get the same share of the link. So a flow waits neither
 * for much heavier ones, however many they are, nor for the end of their frames.
 */
import { abandonAll, type Lease } from '../base/lease';
import { FrameWriter } from './frame-writer';
import { type BodyFlow, FrameKind, LANE_COUNT } from './link-frames';

/** A number is that of a log on this link. */
export type FlowId = number | BodyFlow;

export interface WaitingFrame {
  /** An estimate. */
  readonly sizeBytes: number;
  /** The backlog owns them, and passes them to the writer with the frame's last piece. */
  readonly leases?: readonly Lease[];
  write(writer: FrameWriter): void;
}

interface Flow {
  readonly id: FlowId;
  readonly frames: WaitingFrame[];
  sizeBytes: number;
}

interface Lane {
  readonly index: number;
  readonly flows: Flow[];
  /** The lane with the lowest count is next. */
  servedBytes: number;
  /** The rest of the first flow's first frame, while that is sent in pieces. */
  rest: Uint8Array[];
}

/** The limit for the first lane. Each further one is for backlogs of four times the size. */
const FIRST_LANE_SIZE_BYTES = 256;

export class LinkBacklog {
  /** A frame counts until its last piece is written. */
  sizeBytes = 0;
  readonly #flows = new Map<FlowId, Flow>();
  readonly #lanes: readonly Lane[] = Array.from({ length: LANE_COUNT }, (_, index) => ({
    index,
    flows: [],
    servedBytes: 0,
    rest: [],
  }));
  /** The count of the lane that was served last, before its turn. An idle lane saves no credit beyond it. */
  #servedBytes = 0;

  sizeBytesOf(id: FlowId): number {
    return this.#flows.get(id)?.sizeBytes ?? 0;
  }

  add(id: FlowId, frame: WaitingFrame): void {
    const flow = this.#flows.get(id) ?? { id, frames: [], sizeBytes: 0 };
    flow.sizeBytes += frame.sizeBytes;
    this.sizeBytes += frame.sizeBytes;
    if (flow.frames.push(frame) > 1) return;
    this.#flows.set(id, flow);
    this.#enterLane(flow);
  }

  /** Writes about `sizeBytes`, or all that waits. Unless it `maySplit`, the last frame may exceed that by any amount. */
  writeTo(writer: FrameWriter, sizeBytes: number, maySplit: boolean): void {
    const end = writer.sizeBytes + sizeBytes;
    while (this.sizeBytes > 0 && writer.sizeBytes < end) {
      const lane = this.#nextLane();
      const frame = lane.flows[0]!.frames[0]!;
      const start = writer.sizeBytes;
      if (lane.rest.length > 0 || (maySplit && frame.sizeBytes > sizeBytes))
        writePiece(writer, lane, frame, end - start);
      else frame.write(writer);
      this.#servedBytes = lane.servedBytes;
      lane.servedBytes += writer.sizeBytes - start;
      if (lane.rest.length > 0) continue;
      if (frame.leases !== undefined) writer.releaseLater(frame.leases);
      this.#removeFirstFrame(lane.flows.shift()!);
    }
  }

  /** Call it before the backlog is dropped. The stream may still read the first pieces of a frame. */
  abandon(): void {
    for (const { frames } of this.#flows.values()) for (const { leases = [] } of frames) abandonAll(leases);
  }

  #nextLane(): Lane {
    return this.#lanes.reduce((best, lane) =>
      best.flows.length === 0 || (lane.flows.length > 0 && lane.servedBytes < best.servedBytes) ? lane : best,
    );
  }

  #removeFirstFrame(flow: Flow): void {
    const { sizeBytes } = flow.frames.shift()!;
    flow.sizeBytes -= sizeBytes;
    this.sizeBytes -= sizeBytes;
    if (flow.frames.length === 0) this.#flows.delete(flow.id);
    else this.#enterLane(flow);
  }

  #enterLane(flow: Flow): void {
    const fits = ({ index }: Lane): boolean => flow.sizeBytes <= FIRST_LANE_SIZE_BYTES * 4 ** index;
    const lane = this.#lanes.find(fits) ?? this.#lanes.at(-1)!;
    lane.servedBytes = Math.max(lane.servedBytes, this.#servedBytes);
    lane.flows.push(flow);
  }
}

function writePiece(writer: FrameWriter, lane: Lane, frame: WaitingFrame, sizeBytesMax: number): void {
  const isFirst = lane.rest.length === 0;
  if (isFirst) {
    const whole = new FrameWriter();
    frame.write(whole);
    lane.rest = [...whole.take()];
  }
  const bytes = lane.rest.shift()!;
  if (bytes.length > sizeBytesMax) lane.rest.unshift(bytes.subarray(sizeBytesMax));
  writer.begin(FrameKind.piece);
  writer.byte(lane.index);
  writer.byte(isFirst ? 1 : 0);
  writer.bytes(bytes.subarray(0, sizeBytesMax));
  writer.end();
}
