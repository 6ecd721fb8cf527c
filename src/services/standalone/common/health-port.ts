/** `/livez`, `/readyz` and `/healthz` for a service in the image, whose health check asks the admin port. */
import { createServer } from 'node:http';
import { Connections } from '../../../http/connections';
import { listenAtAll } from '../../../http/listen';

const CONNECTIONS_MAX = 32;

/** @throws AdminListenError */
export async function openHealthPort(
  at: { readonly host: string; readonly port: number },
  isReady: () => boolean,
): Promise<() => void> {
  const servers = await listenAtAll(at, () =>
    createServer(({ url }, response) => {
      if (url === '/livez') response.end('live\n');
      else if (url !== '/readyz' && url !== '/healthz')
        response.writeHead(404).end('only /livez, /readyz and /healthz exist\n');
      else if (isReady()) response.end('ready\n');
      else response.writeHead(503).end('starting\n');
    }),
  );
  const connections = new Connections(() => CONNECTIONS_MAX);
  for (const server of servers) connections.watch(server);
  return () => {
    for (const server of servers) server.close().closeAllConnections();
  };
}
