/**
 * A proxy between clients and a broker. While the broker is down, connections wait for it: the client of the
 * load generator ends its run after a few refusals, sooner than a broker can restart.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

const KNOCK_AGAIN_MS = 20;

export class ClientProxy {
  readonly #brokerPort: number;
  readonly #server: Server;
  readonly #guests = new Set<Socket>();

  constructor(brokerPort: number) {
    this.#brokerPort = brokerPort;
    this.#server = createServer({ noDelay: true }, (guest) => {
      this.#guests.add(guest);
      guest.once('close', () => this.#guests.delete(guest));
      guest.on('error', () => guest.destroy());
      this.#knock(guest);
    });
  }

  open(port: number): Promise<void> {
    return new Promise((opened, failed) => {
      this.#server.once('error', failed);
      this.#server.listen(port, '127.0.0.1', () => {
        this.#server.off('error', failed);
        opened();
      });
    });
  }

  close(): void {
    this.#server.close();
    for (const guest of this.#guests) guest.destroy();
  }

  #knock(guest: Socket): void {
    if (guest.destroyed) return;
    const broker = connect({ port: this.#brokerPort, host: '127.0.0.1', noDelay: true });
    const again = (): void => void setTimeout(() => this.#knock(guest), KNOCK_AGAIN_MS);
    broker.once('error', again);
    broker.once('connect', () => {
      broker.off('error', again);
      // A connection that ends on one side is closed on the other.
      pipeline(guest, broker, guest, () => {
        guest.destroy();
        broker.destroy();
      });
    });
  }
}
