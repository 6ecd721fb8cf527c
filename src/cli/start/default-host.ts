/** A server listens only on loopback unless something shows that other machines are to use it. */
import { existsSync } from 'node:fs';
import { SAMPLE_FILE } from '../../config/environment/base-files';
import { type StartArguments, UsageError } from './arguments';

export const LOOPBACK_NOTICE =
  'Only programs on this machine can connect. To accept other machines and containers, add --host 0.0.0.0';

/** The settings that say where a server listens, or where others find it. */
const ADDRESS_SETTINGS = {
  broker: /^\s*(?:(?:advertised\.)?listeners|controller\.quorum\.(?:voters|bootstrap\.servers))\s*=\s*\S/,
  standalone: /^\s*(?:(?:advertised\.)?listeners|host\.name)\s*=\s*\S/,
} as const;

/** @throws UsageError */
export function defaultsToLoopback(
  { config, env, host, override }: StartArguments,
  server: keyof typeof ADDRESS_SETTINGS = 'broker',
): boolean {
  if (host?.trim() === '')
    throw new UsageError('--host has an empty value. To listen on all interfaces, write --host 0.0.0.0');
  return (
    (config ?? env ?? host) === undefined &&
    !override.some((text) => ADDRESS_SETTINGS[server].test(text)) &&
    // In the image, no client would reach loopback, however the program is started.
    !existsSync(SAMPLE_FILE)
  );
}
