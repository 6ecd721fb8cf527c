/**
 * The first frame of a link and its response. They have Kafka's framing and header with a private API key,
 * and a JSON body: it is sent once, is easy to read in a capture, and can get new fields. The sender waits
 * for the response before it sends more.
 */
import { type Frame, peekApi } from '../../protocol';
import { LinkFormatError } from './frame-reader';
import type { PeerIdentity } from './types';

/** Far above the keys of Kafka. */
export const HELLO_API_KEY = 10_000;
const HELLO_API_VERSION = 0;
const HELLO_SIZE_BYTES_MAX = 64 * 1024;
const INT32_MAX = 2 ** 31 - 1;
const PORT_MAX = 65_535;

/**
 * Lowest and highest supported version of what follows the hello: that of the last release, and that of this one. Each
 * release has its own, even if no frame has changed, so that a later one can refuse it.
 */
export const linkFormats = [4, 5] as const;

export interface Hello extends PeerIdentity {
  readonly formats: readonly [number, number];
  /** null: the node belongs to no cluster yet. */
  readonly clusterId: string | null;
  /** Tells apart clusters with the same id: see `foundingOf`. Absent without a cluster. */
  readonly founding?: string;
  /**
   * Number of this link among those that the process opened to the receiver; 0: it
   * only asks for the node's identity.
   */
  readonly link: number;
  /** Address to dial the sender; with a host of '' the address that the hello comes from. */
  readonly host: string;
  /** 0: the sender has no listener with the protocol of this link. */
  readonly port: number;
  /**
   * The node that the sender is dialling, if that is among its configured voters or bootstrap servers; null if it is
   * not. Absent if `link` is 0.
   */
  readonly voterId?: number | null;
  /** The connection is for the receiver's link to the sender: see `OfferedLink`. */
  readonly isOffer?: boolean;
  /** The settings of the controller listener may not fit `port`, so the sender would rather make an offer. */
  readonly hasOwnSettings?: boolean;
  /** See `quotaStallMs`. Absent without a CPU quota. */
  readonly quotaStallMs?: number;
}

export type HelloResponse =
  | (PeerIdentity & {
      readonly refused: null;
      readonly format: number;
      readonly wantsOffer?: boolean;
      /** Why the responder cannot open its own link to the sender. */
      readonly dialFault?: string;
    })
  /** The reason, for the log of the refused node. */
  | { readonly refused: string };

/** Whether the first frame of a connection is a hello. */
export function isHello(frame: Frame): boolean {
  return frame.buffer.length >= 4 && peekApi(frame.buffer).apiKey === HELLO_API_KEY;
}

/** The client id of the SASL requests that precede a hello. */
export const LINK_CLIENT_ID = 'link';
const CLIENT_ID_AT = 8;

/** Whether a request has that client id. Any client can claim it. */
export function isFromLink({ buffer }: Frame): boolean {
  const endAt = CLIENT_ID_AT + 2 + LINK_CLIENT_ID.length;
  if (buffer.length < endAt || buffer.readInt16BE(CLIENT_ID_AT) !== LINK_CLIENT_ID.length) return false;
  return buffer.toString('latin1', CLIENT_ID_AT + 2, endAt) === LINK_CLIENT_ID;
}

export function encodeHello(hello: Hello): Buffer {
  const client = `node-${hello.nodeId}`;
  const body = JSON.stringify(hello);
  const frame = Buffer.alloc(14 + client.length + Buffer.byteLength(body));
  frame.writeInt32BE(frame.length - 4, 0);
  frame.writeInt16BE(HELLO_API_KEY, 4);
  frame.writeInt16BE(HELLO_API_VERSION, 6);
  frame.writeInt32BE(hello.link, 8);
  frame.writeInt16BE(client.length, 12);
  frame.write(client, 14, 'latin1');
  frame.write(body, 14 + client.length);
  return frame;
}

/** @param frame  Without its length prefix. @throws LinkFormatError */
export function decodeHello(frame: Buffer): Hello {
  if (frame.length < 10) throw new LinkFormatError(`a hello of ${frame.length} bytes`);
  return decodeHelloBody(frame.subarray(10 + Math.max(0, frame.readInt16BE(8))));
}

/** null if the hello is malformed. */
export function senderOf(frame: Buffer): PeerIdentity | null {
  try {
    return decodeHello(frame);
  } catch (error) {
    if (!(error instanceof LinkFormatError)) throw error;
    return null;
  }
}

/** @throws LinkFormatError */
export function decodeHelloBody(body: Buffer): Hello {
  if (body.length > HELLO_SIZE_BYTES_MAX) throw new LinkFormatError(`a hello of ${body.length} bytes`);
  const fields = parse(body);
  const formats = Array.isArray(fields.formats) ? fields.formats : [];
  return {
    ...identityIn(fields),
    formats: [wholeNumber(formats[0], 'formats'), wholeNumber(formats[1], 'formats')],
    clusterId: fields.clusterId === null ? null : text(fields.clusterId, 'clusterId'),
    ...(fields.founding === undefined ? {} : { founding: text(fields.founding, 'founding') }),
    link: wholeNumber(fields.link, 'link'),
    host: text(fields.host, 'host'),
    port: wholeNumber(fields.port, 'port', PORT_MAX),
    ...(fields.voterId === undefined
      ? {}
      : { voterId: fields.voterId === null ? null : wholeNumber(fields.voterId, 'voterId') }),
    ...(fields.isOffer === true ? { isOffer: true } : {}),
    ...(fields.hasOwnSettings === true ? { hasOwnSettings: true } : {}),
    ...(fields.quotaStallMs === undefined
      ? {}
      : { quotaStallMs: wholeNumber(fields.quotaStallMs, 'quotaStallMs') }),
  };
}

export function encodeHelloResponse(correlationId: number, response: HelloResponse): Buffer {
  const body = JSON.stringify(response);
  const frame = Buffer.alloc(8 + Buffer.byteLength(body));
  frame.writeInt32BE(frame.length - 4, 0);
  frame.writeInt32BE(correlationId, 4);
  frame.write(body, 8);
  return frame;
}

/** @param frame  Without its length prefix. @throws LinkFormatError */
export function decodeHelloResponse(frame: Buffer): HelloResponse {
  const fields = parse(frame.subarray(4));
  if (typeof fields.refused === 'string') return { refused: fields.refused };
  return {
    refused: null,
    ...identityIn(fields),
    format: wholeNumber(fields.format, 'format'),
    ...(fields.wantsOffer === true ? { wantsOffer: true } : {}),
    ...(typeof fields.dialFault === 'string' ? { dialFault: fields.dialFault } : {}),
  };
}

/** The highest format that both sides support, or null. */
export function commonFormat(
  ours: readonly [number, number],
  theirs: readonly [number, number],
): number | null {
  const highest = Math.min(ours[1], theirs[1]);
  return highest >= Math.max(ours[0], theirs[0]) ? highest : null;
}

type Fields = Readonly<Record<string, unknown>>;

function parse(body: Buffer): Fields {
  try {
    const parsed: unknown = JSON.parse(body.toString());
    if (typeof parsed === 'object' && parsed !== null) return parsed as Fields;
  } catch {
    // Reported below.
  }
  throw new LinkFormatError('a hello that is no JSON object');
}

function identityIn(fields: Fields): PeerIdentity {
  return {
    nodeId: wholeNumber(fields.nodeId, 'nodeId'),
    incarnation: text(fields.incarnation, 'incarnation'),
    bootId: text(fields.bootId, 'bootId'),
  };
}

function wholeNumber(value: unknown, name: string, max = INT32_MAX): number {
  if (Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) <= max)
    return value as number;
  throw new LinkFormatError(`a hello without ${name}`);
}

function text(value: unknown, name: string): string {
  if (typeof value === 'string' && value.length <= 255) return value;
  throw new LinkFormatError(`a hello without ${name}`);
}
