/** A program for socket-options.slow.test.ts. It opens one connection of each kind, and prints the ports by kind. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { ClientConnection } from '../../../../src/client/connection';
import { RegistryClient } from '../../../../src/client/registry/registry-client';
import { clientSecurity } from '../../../../src/client/security';
import type { StreamHandler, TlsSettings } from '../../../../src/host/host';
import { nodeHost } from '../../../../src/host/node/host';
import { web } from '../../../../src/host/node/web';
import { Connections } from '../../../../src/http/connections';
import { requireTls } from '../../../../src/http/security/tls';
import type { CurrentTls } from '../../../../src/security/tls/trial';
import { MemoryDisk } from '../../../../storage';
import { certificatePath, certificateText } from '../../../support/certificates';

const TLS: TlsSettings = {
  own: { key: certificateText('broker'), certificates: certificateText('broker') },
  trusted: certificateText('ca'),
  versions: ['TLSv1.2', 'TLSv1.3'],
  ciphers: null,
  clientCertificates: 'none',
  checksHostName: true,
};
const timeoutMs = 60_000;
const { network } = nodeHost(new MemoryDisk(setImmediate));
export type Ports = Record<string, number>;
const ports: Ports = {};

const handler = (onData: () => void, onClose: () => void = () => {}): StreamHandler => {
  const memory = Buffer.alloc(1024);
  return { readBuffer: () => memory, onData, onClose };
};

/** The listener closes a connection at its first bytes. */
async function listen(kind: string, tls: TlsSettings | null, isTlsOptional = false): Promise<number> {
  const at = { host: '127.0.0.1', port: 0, tls, isTlsOptional };
  const listener = await promisify(network.listen)(at, (stream) => handler(() => stream.destroy()));
  ports[kind] = listener!.port;
  return listener!.port;
}

async function listenForHttp(kind: string, host: string, tls: TlsSettings | null): Promise<string> {
  const server = createServer((_request, response) => response.end('[]'));
  if (tls !== null)
    requireTls(server, { settings: tls } as CurrentTls, { secured() {}, failed() {}, nowMs: Date.now });
  new Connections(() => 8).watch(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  ports[kind] = (server.address() as AddressInfo).port;
  return `${tls === null ? 'http' : 'https'}://${host}:${ports[kind]}`;
}

const link = (host: string, port: number, tls: TlsSettings | null): Promise<void> =>
  new Promise((resolve, reject) =>
    network.connect({ host, port, timeoutMs, tls }, handler(resolve, resolve), (error, stream) =>
      error === null ? stream!.write([Buffer.alloc(1)], () => {}) : reject(error),
    ),
  );

async function client(host: string, port: number, tls: TlsSettings | null): Promise<void> {
  const settings = new Map([
    ['security.protocol', tls === null ? 'PLAINTEXT' : 'SSL'],
    ['ssl.truststore.type', 'PEM'],
    ['ssl.truststore.location', certificatePath('ca')],
  ]);
  const { diagnose: _, ...security } = await clientSecurity(settings, null);
  await ClientConnection.open({ host, port }, { clientId: 'test', timeoutMs, ...security }).catch((error) => {
    if (error.code !== 'CLOSED') throw error;
  });
}

async function main(): Promise<void> {
  // For a name with several addresses, Node makes a new handle for each attempt.
  for (const host of ['127.0.0.1', 'localhost'])
    for (const tls of [null, TLS]) {
      const how = `to ${host} ${tls === null ? 'without' : 'with'} TLS`;
      await link(host, await listen(`a link ${how}`, tls), tls);
      await link(host, await listen(`a link ${how}, on a port for both`, TLS, true), tls);
      await client(host, await listen(`the client ${how}`, tls), tls);
      await promisify(web.get)(await listenForHttp(`a download ${how}`, host, tls), { timeoutMs, tls });
      const urls = [new URL(await listenForHttp(`the registry's client ${how}`, host, tls))];
      await new RegistryClient({ urls, authorization: null, tls, timeoutMs }).subjects();
    }
  process.stdout.write(JSON.stringify(ports), () => process.exit());
}

void main();
