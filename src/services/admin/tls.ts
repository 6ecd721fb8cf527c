/** HTTPS on the admin port. The port opens before the broker does, so it reads and watches the certificate itself. */
import type { Server } from 'node:http';
import type { BrokerConfig } from '../../config/broker-config';
import { ownersFiles } from '../../host/node/owners-files';
import { requireTls } from '../../http/security/tls';
import { RefusedSettingError } from '../../security/refused-setting';
import { hasTls } from '../../security/tls/tls-listeners';
import type { CurrentTls } from '../../security/tls/trial';
import { WatchedTls } from '../../security/tls/watched-tls';
import type { Logger } from '../../telemetry/logger';

export interface AdminTls {
  secure(server: Server): void;
  close(): void;
}

/** @throws RefusedSettingError */
export function openAdminTls(config: BrokerConfig, logger: Logger): AdminTls {
  const named = config.value('admin.security.listener')!.trim().toUpperCase();
  const all = [...config.listeners, ...(config.cluster === null ? [] : [config.cluster.links])];
  const listener = named === '' ? (all.find(hasTls) ?? all[0]!) : all.find(({ name }) => name === named);
  if (listener === undefined)
    throw new RefusedSettingError(`admin.security.listener=${named}: there is no such listener`);
  const watched = new WatchedTls(
    { name: listener.name, securityProtocol: 'SASL_SSL' },
    { config, files: ownersFiles, logger },
  );
  // Probes and browsers have no client certificates.
  const withoutClients = (settings: CurrentTls['settings']) => ({
    ...settings,
    clientCertificates: 'none' as const,
  });
  const current = { settings: withoutClients(watched.settings), rules: watched.rules };
  watched.watch((settings) => {
    current.settings = withoutClients(settings);
  });
  const events = {
    // Only the certificates of clients are compared with the time.
    nowMs: () => 0,
    secured: () => {},
    failed: (address: string, reason: string) =>
      logger.debug(`Closing a connection from ${address} to the admin port: ${reason}`),
  };
  return { secure: (server) => requireTls(server, current, events), close: () => watched.close() };
}
