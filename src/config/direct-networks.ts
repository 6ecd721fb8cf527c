/** `advertised.direct.networks`: the clients that can reach this broker at the address that they connected to. */
import { listElements } from './keys';

export const DIRECT_NETWORKS = 'advertised.direct.networks';

interface Range {
  readonly isExcluded: boolean;
  readonly first: number;
  readonly size: number;
}

/** null if the text is not an IPv4 address. */
export function ipv4Number(text: string): number | null {
  const octets = /^(?:::ffff:)?(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(text)?.slice(1).map(Number);
  if (octets === undefined || octets.some((octet) => octet > 255)) return null;
  return octets.reduce((value, octet) => value * 256 + octet);
}

export const ipv4Text = (value: number): string =>
  [24, 16, 8, 0].map((shift) => (value >>> shift) & 255).join('.');

/** Parses `10.0.0.0/8`, `10.0.0.1`, or either after `!`; null if the text is invalid. */
export function parseRange(text: string): Range | null {
  const [, not, address = '', length = '32'] = /^(!?)([\d.]+)(?:\/(\d{1,2}))?$/.exec(text) ?? [];
  const value = ipv4Number(address);
  if (value === null || Number(length) > 32) return null;
  const size = 2 ** (32 - Number(length));
  return { isExcluded: not === '!', first: value - (value % size), size };
}

export function directNetworksProblems(value: string, key = DIRECT_NETWORKS): readonly string[] {
  return listElements(value)
    .filter((text) => parseRange(text) === null)
    .map(
      (text) =>
        `Invalid value ${text} for configuration ${key}: expected an IPv4 address or CIDR range, with ! in front to exclude it`,
    );
}

/** @param value  A valid value of the key. */
export function isDirectClient(value: string | null, remoteAddress: string): boolean {
  const address = value ? ipv4Number(remoteAddress) : null;
  if (address === null) return false;
  const matching = listElements(value!)
    .map((text) => parseRange(text)!)
    .filter(({ first, size }) => address >= first && address < first + size);
  return matching.length > 0 && !matching.some(({ isExcluded }) => isExcluded);
}
