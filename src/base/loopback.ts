export const isLoopback = (address: string): boolean =>
  /^(?:(?:::ffff:)?127\.[\d.]+|(?:0*:){2,7}0*1|localhost)$/i.test(address);

/** Equal for the spellings of one host that need no look-up. */
export const canonicalHost = (host: string): string =>
  LOCALHOST_ADDRESSES.includes(host) ? 'localhost' : host.toLowerCase();

/** The addresses that a server binds for `localhost`. Clients resolve the name to either, whatever this machine's resolver says. */
export const LOCALHOST_ADDRESSES: readonly string[] = ['127.0.0.1', '::1'];
