/** Decodes a key or value by its frames, and tells frames from other bytes that begin like one. */
import type { Frame, SchemaName, Side } from '../../schema/framing';

/** Where a key or value is stored. */
export interface Origin {
  readonly topic: string;
  readonly side: Side;
  /** The user has said that it has a schema. */
  readonly expectsSchema?: boolean;
}

/**
 * Whether bytes that resemble other data are a frame. `possible`: they are if the schema can decode them.
 *
 * @param subjects  Those that have the frame's schema.
 */
export function likelihoodOf(
  { resembles }: Pick<Frame, 'resembles'>,
  { expectsSchema, side, topic }: Origin,
  subjects: readonly string[],
): 'certain' | 'possible' | 'none' {
  const names = subjects.map((subject) => subject.replace(/^:\.[^:]*:/, ''));
  if (resembles === null || names.includes(`${topic}-${side}`)) return 'certain';
  // Many schemas can decode the last three bytes of a long, so that of an unrelated topic does not count. The name of
  // a mirrored topic or a dead letter queue contains that of the original.
  const suitsKey = (name: string): boolean =>
    name.endsWith('-key')
      ? expectsSchema || topic.includes(name.replace(/-key$/, ''))
      : !name.endsWith('-value');
  return (resembles === 'long key' ? names.some(suitsKey) : names.length > 0) ? 'possible' : 'none';
}

export interface FrameDecoder<T> {
  /** Includes soft-deleted versions. Empty for an unknown schema. */
  subjectsOf(schema: SchemaName): Promise<readonly string[]>;
  decode(frame: Frame): Promise<T>;
  /** Whether an error of `decode` concerns the record or its schema. Others are thrown. */
  isOfRecord(error: unknown): boolean;
}

export type FrameResult<T> = { readonly decoded: T } | { readonly schema: SchemaName; readonly error: Error };

/** The first frame that can be decoded, or else the first failure. null: the bytes have no schema. */
export async function decodeFrames<T>(
  frames: readonly Frame[],
  origin: Origin,
  decoder: FrameDecoder<T>,
): Promise<FrameResult<T> | null> {
  let failure: FrameResult<T> | null = null;
  for (const frame of frames) {
    const isInDoubt = origin.expectsSchema ? frame.resembles === 'long key' : frame.resembles !== null;
    const likelihood = isInDoubt
      ? likelihoodOf(frame, origin, await decoder.subjectsOf(frame.schema))
      : 'certain';
    if (likelihood === 'none') continue;
    try {
      return { decoded: await decoder.decode(frame) };
    } catch (error) {
      if (!decoder.isOfRecord(error)) throw error;
      if (likelihood === 'certain') failure ??= { schema: frame.schema, error: error as Error };
    }
  }
  return failure;
}
