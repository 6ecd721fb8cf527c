/** A TCP relay between the browser and a broker's admin port, which can delay or lose the responses to one route. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { CHANGE_HEADER } from '../../src/services/console/server/change-routes';

/** In both cases the broker has handled the request. `hold` keeps the response until `release`. */
type Fault = 'hold' | 'break';

/** In place of a route. Some routes both read and change. */
export const ANY_CHANGE = 'any change';

export class Link {
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((browser) => this.#relay(browser));
  #fault: { readonly route: string; readonly kind: Fault; times: number } | null = null;
  #held: (() => void)[] = [];
  /** The responses that were held or lost. */
  hits = 0;

  private constructor(private readonly port: number) {}

  static async to(url: string): Promise<Link> {
    const link = new Link(Number(new URL(url).port));
    await once(link.#server.listen(0, '127.0.0.1'), 'listening');
    return link;
  }

  get url(): string {
    return `http://localhost:${(this.#server.address() as AddressInfo).port}/`;
  }

  inject(kind: Fault, route: string, times = Number.POSITIVE_INFINITY): void {
    this.#fault = { kind, route, times };
    this.hits = 0;
  }

  /** Removes the fault, and delivers what was held. */
  release(): void {
    this.#fault = null;
    for (const deliver of this.#held.splice(0)) deliver();
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), 'close');
  }

  #relay(browser: Socket): void {
    const broker = connect(this.port, '127.0.0.1');
    let routes: string[] = [];
    browser.on('data', (bytes) => {
      const text = bytes.toString('latin1');
      const route = /^POST \/console\/api\/(\S+)/.exec(text)?.[1];
      if (route !== undefined) routes = text.includes(CHANGE_HEADER) ? [route, ANY_CHANGE] : [route];
      broker.write(bytes);
    });
    broker.on('data', (bytes) => {
      const fault = this.#fault;
      if (fault === null || !routes.includes(fault.route) || fault.times-- <= 0)
        return void browser.write(bytes);
      this.hits++;
      if (fault.kind === 'break') browser.destroy();
      else this.#held.push(() => browser.write(bytes));
    });
    for (const [socket, other] of [
      [browser, broker],
      [broker, browser],
    ] as const) {
      this.#sockets.add(socket);
      socket.on('error', () => other.destroy());
      socket.on('close', () => {
        this.#sockets.delete(socket);
        other.end();
      });
    }
  }
}
