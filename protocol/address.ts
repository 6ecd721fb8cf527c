/** An address as people write it, with an IPv6 address in brackets. */
export function addressText({ host, port }: { readonly host: string; readonly port: number }): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/**
 * The host by which a client reaches a node that this one reaches by `host`. A node on the loopback runs on this
 * machine, which the client has reached by `localAddress`.
 */
export const hostForClient = (host: string, localAddress: string): string =>
  /^(127\.|::1$|localhost$)/.test(host) ? localAddress : host;
