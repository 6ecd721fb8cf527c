/** The checks that a request passes before it reaches a route: TLS, `Host`, origin, and authentication. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Permissions } from '../../security/authorizer/permissions';
import { anonymous, type Caller, type Principal } from '../../security/principal';
import { shown } from '../../security/sasl/exchange';
import { distinguishedName } from '../../security/tls/distinguished-name';
import type { CurrentTls } from '../../security/tls/trial';
import { logEvent } from '../../telemetry/events';
import type { Logger } from '../../telemetry/logger';
import {
  clientKindOf,
  type HostPolicy,
  hasPrivateName,
  hostProblem,
  isFromProxyOfPage,
  unmapped,
} from '../host-check';
import type { Authenticator, Verification } from './authenticator';
import { type CorsPolicy, checkOrigin, isOpenToAllPages } from './cors';
import { requireTls } from './tls';

/** The sender of an admitted request. */
export interface HttpClient {
  readonly caller: Caller;
  readonly permissions: Permissions;
  /** For streams: whether the user has since been removed, the password changed or the token expired. */
  readonly isRevoked?: (() => Promise<boolean>) | undefined;
}

export type AdmittedListener = (
  request: IncomingMessage,
  response: ServerResponse,
  client: HttpClient,
) => void;

export interface HttpSecurityOptions {
  /** Of the port, for the log. */
  readonly name: string;
  /** The settings in a few words, for the log. */
  readonly description: string;
  readonly tls: CurrentTls | null;
  /** null: a client is its certificate, or else anonymous. */
  readonly authenticator: Authenticator | null;
  /** Paths that need no `Authorization`; their client is anonymous. */
  readonly isPublicPath?: (path: string) => boolean;
  readonly failureDelayMs: number;
  readonly hosts: HostPolicy;
  readonly cors: CorsPolicy;
  /** The setting behind `cors`, for error messages. */
  readonly originsKey: string;
  readonly logger: Logger;
  /** The request gets status 401. @param failure  null: it has no credentials. */
  readonly onUnauthenticated?:
    | ((request: IncomingMessage, address: string, failure: string | null) => void)
    | undefined;
  permissionsOf(caller: Caller): Permissions;
  nowMs(): number;
}

export class HttpSecurity {
  readonly scheme: 'http' | 'https';
  readonly description: string;
  /** Also for credentials that arrive in another way, such as a login form. */
  readonly authenticator: Authenticator | null;
  readonly #options: HttpSecurityOptions;
  /** By socket; null if the certificate has no principal. Absent without a certificate. */
  readonly #owners = new WeakMap<object, Principal | null>();
  readonly #delayed = new Set<NodeJS.Timeout>();

  constructor(options: HttpSecurityOptions) {
    this.#options = options;
    this.scheme = options.tls === null ? 'http' : 'https';
    this.description = options.description;
    this.authenticator = options.authenticator;
  }

  /** A server that responds to rejected requests itself. `listener` must keep the headers that are already set. */
  createServer(listener: AdmittedListener): Server {
    const { authenticator, logger, name, nowMs, tls } = this.#options;
    const server = createServer((request, response) => this.#admit(request, response, listener));
    if (tls === null) return server;
    requireTls(server, tls, {
      nowMs,
      secured: (socket, certificate) => {
        // As on a SASL listener, a password or a token decides the principal even if there is a certificate.
        if (certificate !== null && authenticator === null)
          this.#owners.set(socket, this.#ownerOf(certificate, socket.remoteAddress ?? ''));
      },
      failed: (address, reason) =>
        logger.info(`Closing a connection from ${address} to the ${name} port: ${reason}`),
    });
    return server;
  }

  close(): void {
    for (const timer of this.#delayed) clearTimeout(timer);
    this.#delayed.clear();
  }

  #admit(request: IncomingMessage, response: ServerResponse, listener: AdmittedListener): void {
    const { authenticator, isPublicPath, onUnauthenticated, permissionsOf } = this.#options;
    const clientAddress = unmapped(request.socket.remoteAddress);
    // The client has disconnected. Without its address, ACLs that deny a host could not be applied.
    if (clientAddress === '') return void response.destroy();
    if (!this.#passesBrowserChecks(request, response, clientAddress)) return;
    const admit = (principal: Principal, isRevoked?: HttpClient['isRevoked']): void => {
      const caller = { principal, clientAddress };
      listener(request, response, { caller, permissions: permissionsOf(caller), isRevoked });
    };
    if (authenticator === null || isPublicPath?.(request.url!.split('?', 1)[0]!)) {
      const owner = this.#owners.get(request.socket);
      if (owner !== null) return admit(owner ?? anonymous);
      onUnauthenticated?.(request, clientAddress, 'its certificate maps to no principal');
      return sendError(response, 40101, 'The client certificate maps to no principal');
    }
    const { authorization } = request.headers;
    if (authorization === undefined) {
      onUnauthenticated?.(request, clientAddress, null);
      return this.#challenge(response, 'Authentication is required');
    }
    const isRevoked = async (): Promise<boolean> => {
      const again = await authenticator.authenticate(authorization, clientAddress);
      return 'failure' in again || 'forbidden' in again;
    };
    const settle = (result: Verification): void => {
      if (request.socket.destroyed) return;
      if ('failure' in result) onUnauthenticated?.(request, clientAddress, result.failure);
      if ('user' in result) admit({ type: 'User', name: result.user }, isRevoked);
      else this.#reject(result, response, clientAddress);
    };
    const result = authenticator.authenticate(authorization, clientAddress);
    if (!('then' in result)) settle(result);
    else result.then(settle).catch((error: Error) => this.#fail(error, response));
  }

  /** false: the response has been sent. */
  #passesBrowserChecks(
    { headers, method }: IncomingMessage,
    response: ServerResponse,
    address: string,
  ): boolean {
    const { authenticator, cors, hosts, originsKey, tls } = this.#options;
    // The proxy of a web UI names the port by its service.
    const isHarmless =
      hasPrivateName(headers) && (isFromProxyOfPage(headers) || isOpenToAllPages(method!, headers, cors));
    // A page that has rebound its domain has neither credentials for it nor a server certificate that matches it.
    const needsHostCheck = hosts.isStrict || (authenticator === null && tls === null && !isHarmless);
    const problem = needsHostCheck ? hostProblem(headers, clientKindOf(headers, address), hosts) : null;
    if (problem !== null) {
      sendError(response, 40301, problem);
      return false;
    }
    const decision = checkOrigin(method!, headers, cors);
    if (decision.kind === 'reject') {
      sendError(response, 40301, `Web pages of this origin may not send this request; see ${originsKey}`);
      return false;
    }
    for (const name in decision.headers) response.setHeader(name, decision.headers[name]!);
    if (decision.kind === 'preflight') response.writeHead(204).end();
    return decision.kind === 'proceed';
  }

  #ownerOf(certificate: Buffer, address: string): Principal | null {
    let reason = 'the subject of its certificate cannot be read';
    try {
      const subject = distinguishedName(certificate);
      const name = subject === null ? null : this.#options.tls!.rules(subject);
      if (name !== null) return { type: 'User', name };
      if (subject !== null) reason = `no rule of ssl.principal.mapping.rules applies to ${shown(subject)}`;
    } catch (error) {
      reason = `ssl.principal.mapping.rules: ${(error as Error).message}`;
    }
    this.#logFailure(address, reason);
    return null;
  }

  #reject(result: Exclude<Verification, { user: string }>, response: ServerResponse, address: string): void {
    if ('isBusy' in result) {
      response.setHeader('retry-after', '1');
      sendError(response, 42901, 'Too many passwords are waiting to be verified');
    } else if ('forbidden' in result) sendError(response, 40301, result.forbidden);
    else {
      this.#logFailure(address, 'failure' in result ? result.failure : result.undecided);
      // The delay slows down guessing, as on a SASL listener.
      const timer = setTimeout(() => {
        this.#delayed.delete(timer);
        if ('failure' in result) return this.#challenge(response, 'Authentication failed');
        response.setHeader('retry-after', '1');
        sendError(response, 50301, 'The credentials cannot be verified now');
      }, this.#options.failureDelayMs);
      this.#delayed.add(timer);
    }
  }

  #challenge(response: ServerResponse, message: string): void {
    response.setHeader('www-authenticate', this.authenticator!.challenges);
    sendError(response, 40101, message);
  }

  #logFailure(address: string, reason: string): void {
    logEvent(
      this.#options.logger,
      'info',
      { kind: 'authentication-failed', cause: { type: 'http-login' } },
      `Failed authentication with ${address} on the ${this.#options.name} port: ${reason}`,
      undefined,
      address,
    );
  }

  #fail(error: Error, response: ServerResponse): void {
    this.#options.logger.error({ error: error.stack }, `A request on the ${this.#options.name} port failed`);
    if (response.headersSent) response.destroy();
    else sendError(response, 50001, 'Internal error');
  }
}

/** In the format of Confluent's APIs, where the status is the first three digits of the code. */
export function sendError(response: ServerResponse, code: number, message: string): void {
  const body = JSON.stringify({ error_code: code, message });
  response.writeHead(Math.floor(code / 100), {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
  });
  response.end(body);
}
