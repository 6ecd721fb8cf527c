/**
 * Declares a message between brokers once, for its sender and its receiver. Brokers of different releases exchange these
 * bytes during a rolling upgrade, so a name or an encoding never changes. `npm run docs` lists the declarations, with
 * their comments, in docs/internals/broker-messages.md.
 */
import type { PeerIdentity, PeerRequestError, Peers } from './types';

/** `Decoded` differs from `Value` where the receiver handles a malformed body itself. */
export interface Codec<Value, Decoded = Value> {
  readonly encode: (value: Value) => Buffer;
  /** `bytes` is lent. An exception closes the link. */
  readonly decode: (bytes: Buffer) => Decoded;
}

const NO_BYTES = Buffer.alloc(0);
const anyJson = {
  encode: (value: unknown): Buffer => Buffer.from(JSON.stringify(value)),
  decode: (bytes: Buffer) => JSON.parse(bytes.toString()),
};

/** Checks only the syntax. The receiver must check the fields that it uses after its handler has returned. */
export const json = <Value>(): Codec<Value> => anyJson;
export const noBody: Codec<null> = { encode: () => NO_BYTES, decode: () => null };
/** For a message that carries another one. */
export const opaque: Codec<Buffer> = { encode: (bytes) => bytes, decode: (bytes) => bytes };

interface Declaration {
  readonly name: string;
  /**
   * Only while a rolling upgrade is supported from a release without it: the release that added it. An older broker ignores
   * the notice, or rejects the request as unsupported.
   */
  readonly since?: string;
}

type Done<Response> = (
  ...result: [error: null, response: Response] | [error: PeerRequestError, response: null]
) => void;

/** A request and its response. See `Peers.request`. */
export interface PeerCall<Request, Response, Decoded = Request> {
  readonly name: string;
  send(
    peers: Pick<Peers, 'request'>,
    nodeId: number,
    request: Request,
    timeoutMs: number,
    done: Done<Response>,
  ): void;
  /** Encodes the request once, and returns a function that sends it to a node. */
  prepare(
    peers: Pick<Peers, 'request'>,
    request: Request,
    timeoutMs: number,
  ): (nodeId: number, done: Done<Response>) => void;
  /** @param peers  null for a single broker, which gets no requests. */
  handle(
    peers: Pick<Peers, 'onRequest'> | null,
    handler: (request: Decoded, respond: (response: Response) => void, from: PeerIdentity) => void,
  ): void;
}

export function peerCall<Request, Response, Decoded>(
  declaration: Declaration & {
    readonly request: Codec<Request, Decoded>;
    readonly response: Codec<Response>;
  },
): PeerCall<Request, Response, Decoded> {
  const { name, request, response } = declaration;
  const decoding = (done: Done<Response>) => (error: PeerRequestError | null, bytes: Buffer | null) =>
    error === null ? done(null, response.decode(bytes!)) : done(error, null);
  return {
    name,
    send: (peers, nodeId, value, timeoutMs, done) =>
      peers.request(nodeId, name, request.encode(value), timeoutMs, decoding(done)),
    prepare(peers, value, timeoutMs) {
      const bytes = request.encode(value);
      return (nodeId, done) => peers.request(nodeId, name, bytes, timeoutMs, decoding(done));
    },
    handle: (peers, handler) =>
      peers?.onRequest(name, (from, bytes, respond) =>
        handler(request.decode(bytes), (value) => respond(response.encode(value)), from),
      ),
  };
}

/** A message without a response, which may be lost. See `Peers.tell`. */
export interface PeerNotice<Body, Decoded> {
  send(peers: Pick<Peers, 'tell'>, nodeId: number, body: Body): void;
  /** Encodes the body once, and returns a function that sends it to a node. */
  prepare(peers: Pick<Peers, 'tell'>, body: Body): (nodeId: number) => void;
  /** @param peers  null for a single broker, which gets no notices. */
  handle(peers: Pick<Peers, 'onTold'> | null, handler: (body: Decoded, from: PeerIdentity) => void): void;
}

export function peerNotice<Body, Decoded>(
  declaration: Declaration & { readonly body: Codec<Body, Decoded> },
): PeerNotice<Body, Decoded> {
  const { body, name } = declaration;
  return {
    send: (peers, nodeId, value) => peers.tell(nodeId, name, body.encode(value)),
    prepare(peers, value) {
      const bytes = body.encode(value);
      return (nodeId) => peers.tell(nodeId, name, bytes);
    },
    handle: (peers, handler) => peers?.onTold(name, (from, bytes) => handler(body.decode(bytes), from)),
  };
}
