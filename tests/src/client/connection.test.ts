import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { ClientConnection } from '../../../src/client/connection';

test.each([
  ['HTTP/1.1 400 Bad Request', /1213486160 bytes; this port speaks HTTP, so use the broker's Kafka port$/],
  ['SSH-2.0-OpenSSH', /not a Kafka response: it announces a size of 1397966893 bytes$/],
])('a port that responds with %s', async (response, message) => {
  const server = createServer((socket) => socket.once('data', () => socket.end(response)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    const opened = ClientConnection.open(
      { host: '127.0.0.1', port },
      { clientId: 'test', timeoutMs: 30_000 },
    );
    await expect(opened).rejects.toThrow(message);
  } finally {
    server.close();
  }
});
