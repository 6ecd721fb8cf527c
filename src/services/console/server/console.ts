/** The entry point of the console's bundle: admits requests and runs their routes. Load it with `import()`. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { RunningBroker } from '../../../broker/broker';
import { isDirectClient } from '../../../config/direct-networks';
import type { ApiResponse } from '../../../http/api';
import { ApiMemory, Exchange } from '../../../http/api-exchange';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { CLUSTER_NAME, Operation, Resource } from '../../../security/authorizer/actions';
import { everyRight, type Permissions } from '../../../security/authorizer/permissions';
import { anonymous, type Principal, principalText } from '../../../security/principal';
import { logEvent } from '../../../telemetry/events';
import { CONSOLE_CLIENT_ID } from '../../../telemetry/reports';
import { version } from '../../../version';
import { clientFor } from '../../admin/client';
import { type ConsolePolicy, type ConsoleServer, consolePolicyOf } from '../../admin/console-policy';
import type { ConsoleContext } from '../../admin/server';
import type { TestEndpoint } from '../../admin/test-controls';
import { hostNameOf, hostProblem, originProblem, SECURITY_HEADERS, TOKEN_HEADER } from './access';
import type { Failure, Session } from './api';
import type { Apis, Context } from './context';
import { ConsoleError, codeOf, invalid, statuses } from './errors';
import { Input } from './input';
import { LargeBatches } from './large-batches';
import { Logins } from './logins';
import { ResponseBuffers } from './response-buffers';
import { calls, isChange, streams } from './routes';
import { Samples } from './samples';
import { runTest, testStateOf } from './test-controls';

const API_PATH = '/console/api/';
/** A body is parsed in one turn of the event loop, and before the ACLs of its topic can be checked. */
const BODY_SIZE_BYTES_MAX = 256 * 1024;
const PRODUCE_SIZE_BYTES_MAX = 16 * 1024 * 1024;
/** A cursor has an entry for each partition. */
const CURSOR_SIZE_BYTES_MAX = 4 * 1024 * 1024;
const CURSOR_ROUTES: readonly string[] = ['outcomes', 'records', 'tail', 'search', 'history'];
const LOGIN_SIZE_BYTES_MAX = 4096;
/** The admin port has 64 connections, and probes need some of them. */
const STREAMS_MAX = 16;
const TIMEOUT_MS = 10_000;
/** A reader that takes nothing for this long is disconnected. */
const IDLE_TIMEOUT_MS = 60_000;
/** A Produce request needs about three turns of the event loop, and waits for one slice in each. */
const SLICE_MS = 0.3;
const LOOPBACK = /^127\.|^::1$/;
const JSON_HEADERS: Readonly<Record<string, string>> = {
  ...SECURITY_HEADERS,
  'content-type': 'application/json',
};

/** An admitted request. */
interface Visit {
  readonly exchange: Exchange;
  readonly broker: RunningBroker;
  readonly policy: ConsolePolicy & { readonly isOn: true };
  readonly address: string;
  readonly token: string;
}

const json = (value: unknown, status = 200): ApiResponse => ({
  status,
  headers: JSON_HEADERS,
  body: [JSON.stringify(value)],
});

export class Console implements ConsoleServer {
  readonly #logins = new Logins();
  readonly #samples = new Samples();
  readonly #memory = new ApiMemory({
    connectionsMax: 64,
    requestsMax: 128,
    bufferedBytesMax: 64 * 1024 * 1024,
    bodyTimeoutMs: TIMEOUT_MS,
    idleTimeoutMs: IDLE_TIMEOUT_MS,
  });
  readonly #largeBatches = new LargeBatches();
  /** By the host of a listener, which keeps the addresses that it was bound to. */
  readonly #listenerAddresses = new Map<string, readonly string[]>();
  #streams = 0;

  constructor(private readonly options: ConsoleContext & { loadApis(): Promise<Apis> }) {}

  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // Node parses pipelined requests as fast as they arrive, and browsers send none.
    if (response.socket === null) return void request.socket.destroy();
    const exchange = new Exchange(request, response, this.#memory);
    const path = exchange.target.split('?', 1)[0]!;
    response.setTimeout(IDLE_TIMEOUT_MS);
    try {
      exchange.checkRequestCount();
      const visit = await this.#admit(
        exchange,
        unmapped(request.socket.remoteAddress),
        unmapped(request.socket.localAddress),
      );
      if (path.startsWith(API_PATH)) await this.#serveApi(path.slice(API_PATH.length), visit);
      else await exchange.send(pageFile(exchange.method, path));
    } catch (error) {
      const failure = this.#failureOf(error, exchange);
      const status = statuses[failure.error.code];
      const text = {
        status,
        headers: { ...SECURITY_HEADERS, 'content-type': 'text/plain; charset=utf-8' },
        body: [`${failure.error.message}\n`],
      };
      if (response.headersSent) exchange.disconnect();
      else
        await exchange
          .send(path.startsWith(API_PATH) ? json(failure, status) : text)
          .catch(() => exchange.disconnect());
    } finally {
      exchange.release();
    }
  }

  async #admit(exchange: Exchange, address: string, localAddress: string): Promise<Visit> {
    const problem = hostProblem(exchange.headers, this.options.hosts);
    if (problem !== null) throw new ConsoleError('forbidden', problem);
    const broker = this.options.brokers().find((one) => one.notReadyReason() !== 'stopping');
    if (broker === undefined) throw new ConsoleError('unavailable', 'The broker is starting or stopping');
    const policy = consolePolicyOf(broker.services);
    if (!policy.isOn) throw new ConsoleError('not-found', `The console is off: ${policy.reason}`);
    const proxies = broker.services.config.value('console.trusted.proxies');
    const isTrusted = LOOPBACK.test(address) || isDirectClient(proxies, address);
    if (!isTrusted && policy.localReason !== null)
      throw new ConsoleError(
        'forbidden',
        `${policy.localReason}, so the console accepts only that machine and console.trusted.proxies; this request came from ${address}`,
      );
    if (!isTrusted && !(await this.#hasListenerAt(localAddress, policy.listenerHosts, broker)))
      throw new ConsoleError(
        'forbidden',
        `No Kafka listener is bound to ${localAddress}, so the console accepts only console.trusted.proxies there; this request came from ${address}`,
      );
    return { exchange, broker, policy, address, token: String(exchange.headers[TOKEN_HEADER]) };
  }

  async #hasListenerAt(
    localAddress: string,
    hosts: readonly string[] | null,
    { services }: RunningBroker,
  ): Promise<boolean> {
    if (hosts === null || LOOPBACK.test(localAddress)) return true;
    for (const host of hosts) {
      const addresses =
        this.#listenerAddresses.get(host) ??
        (await new Promise<readonly string[]>((resolve) => services.host.network.lookup(host, resolve)));
      if (addresses.length > 0) this.#listenerAddresses.set(host, addresses);
      if (addresses.includes(localAddress)) return true;
    }
    return false;
  }

  async #serveApi(name: string, visit: Visit): Promise<void> {
    const { exchange, policy } = visit;
    const problem = originProblem(exchange.headers);
    if (problem !== null) throw new ConsoleError('forbidden', problem);
    if (exchange.method !== 'POST') throw invalid('The API takes only POST');
    if (name === 'session') return exchange.send(json(await this.#session(visit)));
    if (name === 'login') return exchange.send(json(await this.#logIn(visit)));
    if (name === 'logout') {
      this.#logins.logOut(visit.token);
      return exchange.send(json({}));
    }
    const context = this.#contextOf(visit);
    try {
      const input = await inputOf(exchange, bodySizeBytesMaxOf(name));
      if (policy.isReadOnly && isChange(name, input))
        throw new ConsoleError('read-only', 'console.mode is read-only');
      if (name === 'test') {
        const tests = this.#testsFor(visit, context.permissions);
        await exchange.send(json(await runTest(tests, input, context, String(exchange.headers.host))));
      } else if (Object.hasOwn(calls, name))
        await exchange.send(json(await calls[name as keyof typeof calls](input, context)));
      else if (Object.hasOwn(streams, name))
        await this.#stream(name, streams[name as keyof typeof streams](input, context), visit);
      else throw new ConsoleError('not-found', 'There is no such route');
    } finally {
      this.#largeBatches.release(visit);
      context.cluster.destroy();
    }
  }

  async #stream(name: string, lines: AsyncGenerator<string | object>, visit: Visit): Promise<void> {
    if (this.#streams >= STREAMS_MAX)
      throw new ConsoleError('busy', `${STREAMS_MAX} live views, searches and downloads are already running`);
    this.#streams++;
    const failureOf = (error: unknown): Failure => this.#failureOf(error, visit.exchange);
    const checkLogin = (): unknown => this.#demandPrincipal(visit);
    try {
      // An error before the first line gets its status.
      let next = await lines.next();
      async function* body(): AsyncGenerator<string> {
        try {
          for (; next.done !== true; next = await lines.next()) {
            checkLogin();
            yield typeof next.value === 'string' ? next.value : `${JSON.stringify(next.value)}\n`;
          }
        } catch (error) {
          yield `${JSON.stringify(failureOf(error))}\n`;
        }
      }
      const attachment = name === 'download' ? { 'content-disposition': 'attachment' } : {};
      const headers = {
        ...SECURITY_HEADERS,
        'content-type': 'application/x-ndjson',
        'x-accel-buffering': 'no',
        ...attachment,
      };
      await visit.exchange.send({ status: 200, headers, body: body() });
    } finally {
      this.#streams--;
    }
  }

  #principalOf({ broker, policy, token }: Visit): Principal | null {
    if (policy.loginListener === null) return anonymous;
    const name = this.#logins.userOf(token, broker.services);
    return name === null ? null : { type: 'User', name };
  }

  #demandPrincipal(visit: Visit): Principal {
    const principal = this.#principalOf(visit);
    if (principal === null) throw new ConsoleError('login-required', 'Log in to use the console');
    return principal;
  }

  #contextOf(visit: Visit): Context {
    const { address, broker, exchange } = visit;
    const { host, logLevels } = broker.services;
    const principal = this.#demandPrincipal(visit);
    const buffers = new ResponseBuffers();
    const cluster = clientFor(
      broker,
      { principal, clientAddress: address },
      {
        clientId: CONSOLE_CLIENT_ID,
        timeoutMs: TIMEOUT_MS,
        allocate: (sizeBytes) => buffers.allocate(sizeBytes),
      },
    );
    exchange.signal.addEventListener('abort', () => cluster.destroy());
    const user = principalText(principal);
    let sliceEndMs = host.monotonic.nowMs() + SLICE_MS;
    return {
      broker,
      cluster,
      buffers,
      permissions: permissionsOf(visit, principal),
      principal: user,
      hostName: hostNameOf(exchange.headers).replace(/^\[|\]$/g, ''),
      samples: this.#samples,
      nowMs: host.brokerTime.nowMs(),
      loadApis: this.options.loadApis,
      isSliceOver: () => host.monotonic.nowMs() >= sliceEndMs,
      pause: async (delayMs = 0) => {
        // A live view polls with the delay, and holds no batch meanwhile; other requests only give up their turn.
        if (delayMs > 0) this.#largeBatches.release(visit);
        await new Promise((resolve) => (delayMs > 0 ? setTimeout(resolve, delayMs) : setImmediate(resolve)));
        if (exchange.signal.aborted || broker.notReadyReason() === 'stopping')
          throw new ConsoleError(
            'unavailable',
            exchange.signal.aborted ? 'The page has left' : 'The broker is stopping',
          );
        sliceEndMs = host.monotonic.nowMs() + SLICE_MS;
      },
      reserveLargeBatch: () => this.#largeBatches.reserve(visit),
      changed: (what, subject) =>
        logEvent(
          logLevels.named('broker'),
          'info',
          { kind: 'console-change', principal: user, ...subject },
          `${user} at ${address} used the console to ${what}`,
        ),
    };
  }

  /** The test controls keep their own rule about clients. They bypass ACLs, so they need Alter on the cluster too. */
  #testsFor({ address }: Visit, permissions: Permissions): TestEndpoint | null {
    const { tests, token } = this.options;
    if (tests === null || token !== null || !(tests.isOpenToAll || LOOPBACK.test(address))) return null;
    return permissions.sees(Operation.alter, Resource.cluster, CLUSTER_NAME) ? tests : null;
  }

  async #session(visit: Visit): Promise<Session> {
    const { broker, policy } = visit;
    const { config, host, metadata, startedAtMs } = broker.services;
    const principal = this.#principalOf(visit);
    const tests = principal && this.options.tests && (await testStateOf(this.options.tests));
    const mayTest = principal !== null && this.#testsFor(visit, permissionsOf(visit, principal)) !== null;
    return {
      version: principal === null ? '' : version,
      clusterId: principal === null ? '' : broker.clusterId,
      nodeId: broker.nodeId,
      startedAtMs,
      nowMs: host.brokerTime.nowMs(),
      isReadOnly: policy.isReadOnly,
      needsLogin: policy.loginListener !== null,
      principal: principal && principalText(principal),
      isRestricted:
        principal === null ||
        !permissionsOf(visit, principal).sees(Operation.alter, Resource.cluster, CLUSTER_NAME),
      hasSchemas: config.int('registry.port') >= 0 || metadata.image.topicsByName.has(SCHEMAS_TOPIC_NAME),
      tests: mayTest ? tests : null,
      testEffects: tests && {
        isFrozen: tests.isFrozen,
        movedMs: tests.movedMs,
        activeFaults: tests.faults.filter(({ isOver }) => !isOver).length,
      },
    };
  }

  async #logIn({ address, broker, exchange, policy }: Visit): Promise<object> {
    if (policy.loginListener === null) throw invalid('This broker needs no login');
    const input = await inputOf(exchange, LOGIN_SIZE_BYTES_MAX);
    const [user, password] = [input.text('user'), input.text('password')];
    if (user === '' || password === '' || `${user}${password}`.includes('\0'))
      throw invalid('Enter a user and a password');
    return this.#logins.logIn({ user, password, address }, policy.loginListener, broker.services);
  }

  #failureOf(error: unknown, { target }: Exchange): Failure {
    const code = codeOf(error);
    if (code !== null) return { error: { code, message: (error as Error).message } };
    this.options.logger.error(
      { error: (error as Error).stack, request: target.slice(0, 200) },
      'A request to the console failed',
    );
    return { error: { code: 'internal', message: 'Internal error; see the log of the broker' } };
  }
}

const permissionsOf = ({ address, broker }: Visit, principal: Principal): Permissions =>
  broker.services.authorizer?.permissionsOf({
    principal,
    remoteAddress: address,
    request: 'HTTP (console)',
  }) ?? everyRight;

const unmapped = (address = ''): string => address.replace(/^::ffff:(?=\d+\.)/, '');

function bodySizeBytesMaxOf(route: string): number {
  if (route === 'produce') return PRODUCE_SIZE_BYTES_MAX;
  return CURSOR_ROUTES.includes(route) ? CURSOR_SIZE_BYTES_MAX : BODY_SIZE_BYTES_MAX;
}

async function inputOf(exchange: Exchange, sizeBytesMax: number): Promise<Input> {
  const text = (await exchange.body(sizeBytesMax)).toString();
  try {
    return new Input(JSON.parse(text || '{}'));
  } catch {
    throw invalid('The request must be a JSON object');
  }
}

function pageFile(method: string, path: string): ApiResponse {
  const files = require('bundle:console-page.js') as Readonly<Record<string, { type: string; text: string }>>;
  const name = path === '/' ? 'index.html' : path.slice('/console/'.length);
  if (!Object.hasOwn(files, name) || (method !== 'GET' && method !== 'HEAD'))
    throw new ConsoleError('not-found', 'There is no such file');
  // Chromium would request the icon again at each change of the view.
  const caching = name === 'icon.svg' ? { 'cache-control': 'max-age=86400' } : {};
  return {
    status: 200,
    headers: { ...SECURITY_HEADERS, ...caching, 'content-type': files[name]!.type },
    body: [files[name]!.text],
  };
}
