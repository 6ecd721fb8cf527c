/** A server listens only on loopback unless something shows that other machines are to use it. */
import { existsSync } from 'node:fs';
import { isLoopback } from '../../base/loopback';
import { SAMPLE_FILE } from '../../config/environment/base-files';
import { listElements } from '../../config/keys';
import { overridesIn, type StartArguments, UsageError } from './arguments';

export const LOOPBACK_NOTICE =
  'Only programs on this machine can connect. To accept other machines and containers, add --host 0.0.0.0';

/** The settings that say where a server listens, or where others find it. */
const ADDRESS_KEYS = {
  broker: [
    'listeners',
    'advertised.listeners',
    'controller.quorum.voters',
    'controller.quorum.bootstrap.servers',
  ],
  standalone: ['listeners', 'advertised.listeners', 'host.name'],
} as const;

/** The host of `NAME://HOST:PORT`, `ID@HOST:PORT`, `HOST:PORT` or `HOST`. */
const hostOf = (address: string): string =>
  address.replace(/^.*(?::\/\/|@)|(?<!:):\d+$/g, '').replace(/^\[|\]$/g, '');

const namesThisMachine = (host: string): boolean =>
  isLoopback(host) || /(?:^|\.)localhost(?:\.localdomain)?\.?$/i.test(host);

/**
 * The loopback address to which the server is confined; null if the arguments ask for another address.
 *
 * @throws UsageError
 */
export function defaultHostOf(
  { config, env, host, override }: StartArguments,
  server: keyof typeof ADDRESS_KEYS = 'broker',
): string | null {
  if (host?.trim() === '')
    throw new UsageError('--host has an empty value. To listen on all interfaces, write --host 0.0.0.0');
  // In the image, no client would reach loopback, however the program is started.
  if ((config ?? env ?? host) !== undefined || existsSync(SAMPLE_FILE)) return null;
  const settings = overridesIn(override);
  const addresses = ADDRESS_KEYS[server]
    .flatMap((key) => listElements(settings.get(key) ?? ''))
    .filter(Boolean);
  if (!addresses.map(hostOf).every(namesThisMachine)) return null;
  // `localhost` does not cover an address such as 127.0.0.2. Where one occurs, the nodes differ in their hosts, so each needs its own.
  if (!addresses.some((address) => /^127\.(?!0\.0\.1$)[\d.]+$/.test(hostOf(address)))) return 'localhost';
  const voter = `${settings.get('node.id') ?? settings.get('broker.id') ?? 1}@`;
  const own = addresses.find((address) => address.includes('://') || address.startsWith(voter)) ?? '';
  return /^127\.[\d.]+$/.test(hostOf(own)) ? hostOf(own) : '127.0.0.1';
}
