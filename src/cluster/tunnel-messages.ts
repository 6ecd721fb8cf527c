/**
 * The messages of tunnels. Each broker numbers the tunnels that it opens, so the two directions need notices of their
 * own. A truncated body is decoded as null.
 */

import { type Codec, peerCall, peerNotice } from './peer-message';
import { TUNNEL_HEADER_BYTES } from './tunnel';

const ID_BYTES = TUNNEL_HEADER_BYTES - 1;

export interface OpenRequest {
  readonly id: number;
  readonly header: Buffer;
}

export interface ReceivedFrame {
  readonly kind: number;
  readonly id: number;
  readonly data: Buffer;
}

interface SentFrame extends Omit<ReceivedFrame, 'data'> {
  readonly data?: readonly Uint8Array[] | undefined;
}

const openCodec: Codec<OpenRequest, OpenRequest | null> = {
  encode({ header, id }) {
    const bytes = Buffer.concat([Buffer.alloc(ID_BYTES), header]);
    bytes.writeUIntBE(id, 0, ID_BYTES);
    return bytes;
  },
  decode: (bytes) =>
    bytes.length < ID_BYTES ? null : { id: bytes.readUIntBE(0, ID_BYTES), header: bytes.subarray(ID_BYTES) },
};

const rejectionCodec: Codec<string | null> = {
  encode: (reason) => Buffer.from(reason ?? ''),
  decode: (bytes) => bytes.toString() || null,
};

const frameCodec: Codec<SentFrame, ReceivedFrame | null> = {
  encode({ data = [], id, kind }) {
    const bytes = Buffer.concat([Buffer.alloc(TUNNEL_HEADER_BYTES), ...data]);
    bytes[0] = kind;
    bytes.writeUIntBE(id, 1, ID_BYTES);
    return bytes;
  },
  decode: (bytes) =>
    bytes.length < TUNNEL_HEADER_BYTES
      ? null
      : { kind: bytes[0]!, id: bytes.readUIntBE(1, ID_BYTES), data: bytes.subarray(TUNNEL_HEADER_BYTES) },
};

/** Opens a tunnel for an in-process client. Returns the reason for a rejection, or null. */
export const openCall = peerCall({
  name: 'tunnel-open',
  request: openCodec,
  response: rejectionCodec,
});

/** A frame of a tunnel that the sender has opened. */
export const toAcceptorNotice = peerNotice({
  name: 'tunnel-to-acceptor',
  body: frameCodec,
});

/** A frame of a tunnel that the receiver has opened. */
export const toOpenerNotice = peerNotice({ name: 'tunnel-to-opener', body: frameCodec });
