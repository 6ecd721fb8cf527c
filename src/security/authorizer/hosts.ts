/** The host of an ACL: `*`, an address that is compared as text, or a CIDR range (KIP-1276). */

export interface Address {
  readonly bits: 32 | 128;
  readonly value: bigint;
}

export interface AddressRange extends Address {
  readonly prefixLength: number;
}

const IPV4_MAPPED_PREFIX = 0xffffn;

/** As in Kafka, every host with a slash must be a range, and no other host is parsed. */
export const isRange = (host: string): boolean => host.includes('/');

/**
 * Returns the range, or why the text is invalid. Accepts the same input as Kafka, including set bits after
 * the prefix.
 */
export function parseRange(host: string): AddressRange | string {
  const slashAt = host.indexOf('/');
  const [text, length] = [host.slice(0, slashAt), host.slice(slashAt + 1)];
  const isIpv6 = host.includes(':');
  const address = isIpv6 ? parseIpv6(text.replace(/^\[(.*)\]$/, '$1').replace(/%\d+$/, '')) : parseIpv4(text);
  if (address === null) return `${text} is not an ${isIpv6 ? 'IPv6' : 'IPv4'} address`;
  if (isIpv4Mapped(address)) return `${text} is an IPv4-mapped address; write the range in IPv4 notation`;
  const prefixLength = (isIpv6 ? /^[+-]?\d+$/ : /^\d{1,2}$/).test(length) ? Number(length) : -1;
  if (prefixLength < 0 || prefixLength > address.bits)
    return `the prefix length must be between 0 and ${address.bits}`;
  return { ...address, prefixLength };
}

/** Equal for all addresses of one family that share their first `prefixLength` bits. */
export const networkKey = ({ bits, value }: Address, prefixLength: number): string =>
  `${bits}/${prefixLength}/${value >> BigInt(bits - prefixLength)}`;

export const parseAddress = (text: string): Address | null =>
  text.includes(':') ? parseIpv6(text) : parseIpv4(text);

/** A client's address as Java prints it: IPv6 with all eight groups, and IPv4-mapped addresses as IPv4. */
export function hostOf(remoteAddress: string): string {
  const address = parseIpv6(remoteAddress.replace(/%.*/, ''));
  if (address === null) return remoteAddress;
  const part = (shift: number, mask: bigint): bigint => (address.value >> BigInt(shift)) & mask;
  if (isIpv4Mapped(address)) return [24, 16, 8, 0].map((shift) => part(shift, 0xffn)).join('.');
  return [112, 96, 80, 64, 48, 32, 16, 0].map((shift) => part(shift, 0xffffn).toString(16)).join(':');
}

const isIpv4Mapped = ({ bits, value }: Address): boolean =>
  bits === 128 && value >> 32n === IPV4_MAPPED_PREFIX;

/** Leading zeros are decimal, as in Java. */
function parseIpv4(text: string): Address | null {
  if (!/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) return null;
  const octets = text.split('.').map(Number);
  if (octets.some((octet) => octet > 255)) return null;
  return { bits: 32, value: octets.reduce((value, octet) => (value << 8n) | BigInt(octet), 0n) };
}

function parseIpv6(text: string): Address | null {
  const lastAt = text.lastIndexOf(':') + 1;
  if (lastAt === 0) return null;
  const ipv4 = parseIpv4(text.slice(lastAt))?.value;
  const hex =
    ipv4 === undefined
      ? text
      : `${text.slice(0, lastAt)}${(ipv4 >> 16n).toString(16)}:${(ipv4 & 0xffffn).toString(16)}`;
  const halves = hex.split('::').map((half) => (half === '' ? [] : half.split(':')));
  const [head = [], tail = []] = halves;
  const omitted = 8 - head.length - tail.length;
  if (halves.length > 2 || (halves.length === 2 ? omitted < 1 : omitted !== 0)) return null;
  const groups = [...head, ...new Array<string>(omitted).fill('0'), ...tail];
  if (!groups.every((group) => /^0*[\da-f]{1,4}$/i.test(group))) return null;
  return { bits: 128, value: groups.reduce((value, group) => (value << 16n) | BigInt(`0x${group}`), 0n) };
}
