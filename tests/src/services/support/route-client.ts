/** Sends the requests of route-samples.ts to a broker on this machine. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { Agent, request } from 'node:http';
import type { Broker } from '../../../../src/embedded';
import { CONSOLE, type Request } from './route-samples';

export const PASSWORD = 'secret';

/** The settings of a broker with ACLs, these users, and the super user `root`. */
export const securedWith = (users: readonly string[]): Record<string, string> => ({
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required ${['root', ...users].map((user) => `user_${user}="${PASSWORD}"`).join(' ')};`,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:root',
  'offsets.topic.num.partitions': '1',
  'group.initial.rebalance.delay.ms': '0',
  'auto.create.topics.enable': 'false',
});

export const portsOf = ({ adminPort, registryUrl, restUrl }: Broker): Record<string, number> => ({
  admin: adminPort!,
  registry: Number(registryUrl?.split(':').at(-1)),
  rest: Number(restUrl?.split(':').at(-1)),
});

export interface Reply {
  readonly status: number;
  readonly text: string;
}

export class RouteClient {
  /** The values of path parameters. */
  params: Record<string, string> = {
    topic: 'orders',
    topic_name: 'orders',
    partition: '0',
    partition_id: '0',
    group: 'billing',
    consumer_group_id: 'billing',
    instance: 'reader',
    subject: 'orders-value',
    artifact: 'orders-value',
    version: 'latest',
    id: '1',
    context: '.empty',
    namespace: 'any',
    name: 'compression.type',
  };
  readonly #agent = new Agent({ keepAlive: true });
  readonly #tokens = new Map<string, string>();

  /** The client disconnects when it has read more than this of a response. */
  readSizeBytesMax = Number.POSITIVE_INFINITY;

  constructor(readonly ports: Readonly<Record<string, number>>) {}

  /** A body that is a Buffer is sent as it is. A live view is read up to its first line. @param user  null: no credentials. */
  async send(user: string | null, { body, headers, query, route }: Request): Promise<Reply> {
    const [port, method, pattern] = route.split(' ') as [string, string, string];
    const params: Record<string, string> =
      port === 'registry' ? { ...this.params, group: 'default' } : this.params;
    const path = pattern.replace(/(?<=\/):(\w+)/g, (_, name) => encodeURIComponent(params[name]!));
    const bytes = Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body) ?? '');
    const isV2 = port === 'rest' && !path.startsWith('/v3');
    const options = {
      host: '127.0.0.1',
      port: this.ports[port],
      method,
      path: query === undefined ? path : `${path}?${query}`,
      agent: this.#agent,
      headers: {
        'content-type': isV2 ? 'application/vnd.kafka.v2+json' : 'application/json',
        'content-length': bytes.length,
        ...(await this.credentialsOf(user, port)),
        ...headers,
      },
    };
    return new Promise((resolve, reject) => {
      request(options, (response) => {
        const chunks: Buffer[] = [];
        let sizeBytes = 0;
        const done = (): void =>
          resolve({ status: response.statusCode!, text: String(Buffer.concat(chunks)) });
        response.on('close', done).on('error', done);
        response.on('data', (chunk) => {
          chunks.push(chunk);
          sizeBytes += chunk.length;
          if (sizeBytes > this.readSizeBytesMax) response.destroy();
          if (route === `${CONSOLE}tail` && response.statusCode === 200) response.destroy();
        });
      })
        .on('error', reject)
        .end(bytes);
    });
  }

  /** Sends a request as the super user, and returns its JSON. Rejects unless it succeeds. */
  async asRoot(route: string, body?: unknown) {
    const { status, text } = await this.send('root', { route, body });
    if (status >= 300) throw new Error(`${route}: ${status} ${text}`);
    return JSON.parse(text || 'null');
  }

  async credentialsOf(user: string | null, port: string): Promise<Record<string, string>> {
    if (user === null) return { 'x-pyralog-console': 'anonymous' };
    if (port !== 'admin') return { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` };
    if (!this.#tokens.has(user)) {
      const { text } = await this.send(null, {
        route: `${CONSOLE}login`,
        body: { user, password: PASSWORD },
      });
      this.#tokens.set(user, JSON.parse(text).token);
    }
    return { 'x-pyralog-console': this.#tokens.get(user)! };
  }

  close(): void {
    this.#agent.destroy();
  }
}

/** The requests go to 127.0.0.1, but the sockets that the broker accepts meanwhile report another address. */
export async function from<T>(address: string, work: () => Promise<T>): Promise<T> {
  const relabel = (message: unknown): void =>
    void Object.defineProperty((message as { socket: object }).socket, 'remoteAddress', { value: address });
  subscribe('net.server.socket', relabel);
  return work().finally(() => unsubscribe('net.server.socket', relabel));
}
