/** Decodes requests, calls their handlers and encodes the responses. */

import {
  type Api,
  apiByKey,
  DecodeError,
  decodeRequestHeader,
  ErrorCode,
  encodeResponse,
  type Frame,
  type InputOf,
  isServedVersion,
  type Message,
  peekApi,
  RecentText,
  requestHeaderVersion,
  SmallBuffers,
} from '../../protocol';
import { unsupportedApiVersions } from '../handlers/18-api-versions';
import { guarded } from '../handlers/access/table';
import type {
  BrokerServices,
  ConnectionInfo,
  Handled,
  Handler,
  RequestContext,
} from '../handlers/common/handler';
import { releaseOf } from '../handlers/common/releases';
import { controllerKeys } from '../handlers/common/served-keys';
import { isAtController } from '../handlers/common/voters';
import type { Closure } from '../telemetry/causes';
import { errorText, logText } from './log-text';
import { permissionsAt } from './permissions';
import { type RequestCost, type RequestMemory, RequestMemoryError } from './request-memory';
import { errorCounter } from './response-errors';

/** A request that gets no response: the connection is closed. */
export class RefusedRequestError extends Error {
  override readonly name = 'RefusedRequestError';
  readonly code = 'REFUSED_REQUEST';
  readonly closure: Closure;

  constructor(code: Closure['code'], reason: string) {
    super(reason);
    this.closure = { code, reason };
  }
}

export interface StartedRequest extends Handled<unknown> {
  readonly api: Api;
  readonly handler: Handler;
  readonly body: unknown;
  readonly context: RequestContext;
  /** Version of the response: that of the request, or 0 for an ApiVersions request of a later version. */
  readonly responseVersion: number;
  /** Call it once, when this object is dropped. */
  readonly releaseMemory?: (() => void) | undefined;
}

export interface Dispatcher {
  /**
   * @returns Only its cost if the request has to wait for `RequestMemory`.
   * @throws RefusedRequestError  Unknown API key, unsupported version, or invalid header or body.
   */
  start(frame: Frame, connection: ConnectionInfo, arrivedMs: number): StartedRequest | RequestCost;
  /**
   * Logs the error of a handler with its stack, and returns the API's error response, or `'close'` if that
   * fails too.
   */
  failed(request: StartedRequest, error: unknown): unknown;
  /**
   * Encodes size, header and body. If the response does not fit its schema, logs that and encodes the API's
   * error response instead; null if that fails too.
   */
  encode(request: StartedRequest, response: unknown): readonly Uint8Array[] | null;
}

export const API_VERSIONS_KEY = 18;

export function dispatcher(
  handlers: readonly Handler[],
  services: BrokerServices,
  memory: RequestMemory,
): Dispatcher {
  const { authorizer, clientEvents, quotas } = services;
  const byKey: (Handler | undefined)[] = [];
  for (const handler of authorizer === null ? handlers : guarded(handlers)) byKey[handler.apiKey] = handler;
  const permissionsOf = permissionsAt(services);
  const clientIds = new RecentText();
  const responseMemory = new SmallBuffers();
  const countErrors = errorCounter(services.counters);
  const release = releaseOf(services.config.value('as.version'));
  /** An emulated older release supports neither later versions nor those that it has removed. */
  const isOfRelease = (api: Api, apiVersion: number): boolean => {
    const range = release!.acceptedRangeOf(api);
    return range !== null && apiVersion >= range[0] && apiVersion <= range[1];
  };

  const failed = (
    request: Pick<StartedRequest, 'api' | 'handler' | 'body' | 'context'>,
    error: unknown,
  ): unknown => {
    const { context, handler, body } = request;
    const { apiVersion } = context.header;
    services.logger.error(
      { error: errorText(error), client: logText(context.header.clientId ?? '') },
      `${request.api.name} version ${apiVersion} failed`,
    );
    try {
      return handler.errorResponse(body, ErrorCode.UNKNOWN_SERVER_ERROR, context);
    } catch {
      return 'close';
    }
  };

  /** @throws DecodeError, RefusedRequestError */
  const begin = (
    frame: Frame,
    connection: ConnectionInfo,
    arrivedMs: number,
  ): StartedRequest | RequestCost => {
    const { apiKey, apiVersion } = peekApi(frame.buffer);
    const result = connection.session.checkApi(apiKey);
    if (result !== null && result.errorCode === undefined)
      throw new RefusedRequestError(result.code, result.reason);
    const handler = byKey[apiKey];
    const api = apiByKey(apiKey);
    if (handler === undefined || api === undefined) {
      throw new RefusedRequestError('unsupported-version', `API key ${apiKey} is not supported`);
    }
    const isServed = isServedVersion(api, apiVersion) && (release === null || isOfRelease(api, apiVersion));
    if (!isServed && apiKey !== API_VERSIONS_KEY) {
      const [lowest, highest] = release?.acceptedRangeOf(api) ?? api.served;
      const cause = isServedVersion(api, apiVersion)
        ? `, because as.version is ${services.config.value('as.version')}`
        : '';
      throw new RefusedRequestError(
        'unsupported-version',
        `${api.name} version ${apiVersion} is not supported, only ${lowest} to ${highest}${cause}`,
      );
    }
    // The header of a later version is unknown, but the correlation id has the same position in all versions.
    const headerVersion = isServed ? requestHeaderVersion(api.request, apiVersion) : 1;
    const header = decodeRequestHeader(frame.buffer, headerVersion, clientIds);
    const permissions = permissionsOf(connection, api.name);
    // Other brokers log in before this one has opened its metadata log.
    const arrival = services.metadata?.image;
    const context: RequestContext = {
      header,
      connection,
      permissions,
      arrival,
      arrivedMs,
      lease: frame,
      broker: services,
    };
    if (isAtController(context) && !controllerKeys.includes(apiKey))
      throw new RefusedRequestError(
        'controller-listener',
        `${api.name} is not supported on a controller listener; connect to a broker`,
      );
    const { activity } = connection;
    if (activity !== undefined) activity.clientId = header.clientId ?? '';
    const decoded = isServed
      ? memory.decode(api.request, apiVersion, frame.buffer, header.bodyOffset, connection)
      : null;
    if (decoded !== null && decoded.body === undefined) return decoded;
    services.counters.requests[apiKey]! += 1;
    if (activity !== undefined) {
      activity.requests[apiKey]! += 1;
      if (apiVersion < api.current[0]) activity.usedRemovedVersion(apiKey, apiVersion);
    }
    if (decoded === null) {
      return {
        api,
        handler,
        body: null,
        context,
        responseVersion: 0,
        response: unsupportedApiVersions(release),
      };
    }
    const { body, costBytes } = decoded;
    const responseVersion = apiVersion;
    if (result !== null) {
      services.logger.warn(
        `Closing a connection from ${connection.remoteAddress}: ${logText(result.reason)}`,
      );
      const response = handler.errorResponse(body, result.errorCode!, context);
      return { api, handler, body, context, responseVersion, response, closes: true };
    }
    const { response, ordered, cancelled, closes, sent, forwardedSizeBytes } = handle(
      api,
      handler,
      body,
      context,
    );
    const releaseMemory = costBytes === 0 ? undefined : memory.hold(costBytes, connection);
    // Hot path: a spread would add a tenth to the cost of a small request.
    return {
      api,
      handler,
      body,
      context,
      responseVersion,
      response,
      ordered,
      cancelled,
      closes,
      sent,
      forwardedSizeBytes,
      releaseMemory,
    };
  };

  const handle = (api: Api, handler: Handler, body: unknown, context: RequestContext): Handled<unknown> => {
    try {
      return handler.handle(body, context);
    } catch (error) {
      return { response: failed({ api, handler, body, context }, error) };
    }
  };

  const noteErrors = ({ api, body, context }: StartedRequest, response: unknown): void => {
    context.connection.activity?.failed(api.key, services.counters.lastErrorCode);
    services.counters.lastErrorCode = ErrorCode.NONE;
    clientEvents.onErrors(api, body, response, context);
  };

  const noteThrottling = ({ api, context }: StartedRequest, response: unknown): void => {
    const { throttleTimeMs = 0 } = response as { throttleTimeMs?: number };
    if (throttleTimeMs > 0) clientEvents.onThrottled(api, throttleTimeMs, context);
  };

  const encode = (request: StartedRequest, response: unknown): readonly Uint8Array[] => {
    const { api, context, responseVersion } = request;
    const { correlationId } = context.header;
    const encoded = encodeResponse(
      api.response,
      responseVersion,
      correlationId,
      response as InputOf<Message>,
      responseMemory,
    );
    countErrors(api, response);
    if (services.counters.lastErrorCode !== ErrorCode.NONE) noteErrors(request, response);
    if (quotas.isActive) noteThrottling(request, response);
    clientEvents.onResponse[api.key]?.(request.body, response, context);
    return encoded;
  };

  return {
    start(frame, connection, arrivedMs) {
      try {
        return begin(frame, connection, arrivedMs);
      } catch (error) {
        if (error instanceof DecodeError)
          throw new RefusedRequestError('invalid-request', `undecodable request: ${error.message}`);
        if (error instanceof RequestMemoryError)
          throw new RefusedRequestError('connection-closed', error.message);
        throw error;
      }
    },
    failed,
    encode(request, response) {
      try {
        return encode(request, response);
      } catch (error) {
        try {
          return encode(request, failed(request, error));
        } catch {
          return null;
        }
      }
    },
  };
}
