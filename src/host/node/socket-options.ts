/** The options of every TCP connection that we open or accept. */
import type { Socket } from 'node:net';

/**
 * An idle connection is probed after this time. The peer may have silently lost power or its network, and
 * firewalls drop connections that are idle for a few minutes.
 */
const KEEP_ALIVE_MS = 120_000;

/**
 * Turns Nagle's algorithm off, because it holds a small message until the peer's delayed acknowledgement, and turns
 * keep-alive on. The socket need not be connected yet. Node has options of the same names, but `Socket.connect`,
 * `tls.connect` and HTTPS agents ignore them in some or all versions.
 */
export function withSocketOptions<S extends Socket>(socket: S): S {
  socket.setNoDelay(true);
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
  return socket;
}
