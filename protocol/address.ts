/** Formats an address as `host:port`, with an IPv6 address in brackets. */
export function addressText({ host, port }: { readonly host: string; readonly port: number }): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/**
 * The host that a client should use for a node that this node reaches at `host`. A node on loopback runs on
 * this machine, which the client reached at `localAddress`.
 */
export const hostForClient = (host: string, localAddress: string): string =>
  /^(127\.|::1$|localhost$)/.test(host) ? localAddress : host;
