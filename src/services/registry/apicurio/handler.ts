/** Serves Apicurio's API below `/apis/registry`, with its error formats. */
import { RouteTable } from '../../../http/route-table';
import type { Registry } from '../registry';
import { Call, type Route, type ServerInfo } from '../routing/call';
import { dispatch, respond } from '../routing/dispatch';
import type { ApiRequest, ApiResponse } from '../routing/messages';
import { RegistryErrorCode as Code, RegistryError } from '../state/errors';
import { ARTIFACT_EXISTS } from './artifacts';
import { v2Routes } from './v2';
import { v3Routes } from './v3';

const JSON_TYPE = 'application/json';

/** Clients choose their exception by `name`. */
const ERRORS: ReadonlyMap<number, readonly [status: number, name: string]> = new Map([
  [Code.SUBJECT_NOT_FOUND, [404, 'ArtifactNotFoundException']],
  [Code.VERSION_NOT_FOUND, [404, 'VersionNotFoundException']],
  [Code.SCHEMA_NOT_FOUND, [404, 'ContentNotFoundException']],
  [Code.NOT_FOUND, [404, 'NotFoundException']],
  [Code.FORBIDDEN, [403, 'ForbiddenException']],
  [Code.INCOMPATIBLE_SCHEMA, [409, 'RuleViolationException']],
  [Code.OPERATION_NOT_PERMITTED, [409, 'ConflictException']],
  [ARTIFACT_EXISTS, [409, 'ArtifactAlreadyExistsException']],
]);

function errorResponse(
  apiVersion: string,
  { errorCode, status: ownStatus, message }: RegistryError,
): ApiResponse {
  const [status, name] =
    ERRORS.get(errorCode) ??
    (ownStatus >= 500
      ? [ownStatus, 'RegistryStorageException']
      : [ownStatus === 422 ? 400 : ownStatus, 'BadRequestException']);
  const body =
    apiVersion === 'v2'
      ? { error_code: status, message, detail: message, name }
      : { status, title: message, detail: message, name };
  const response = { status, headers: { 'content-type': JSON_TYPE }, body: [JSON.stringify(body)] };
  return errorCode === Code.INVALID_SCHEMA ? { ...response, cause: 'invalid-schema' } : response;
}

/** @returns A handler whose `path` is what follows `/apis/registry/v2` or `/apis/registry/v3`. */
export function createApicurioHandler(registry: Registry, server: ServerInfo) {
  const tables = { v2: new RouteTable<Route>(v2Routes), v3: new RouteTable<Route>(v3Routes) };
  return async (
    request: ApiRequest,
    apiVersion: 'v2' | 'v3',
    path: string,
    query: string,
  ): Promise<ApiResponse> => {
    try {
      const match = tables[apiVersion].match(request.method, path);
      if (match === null)
        throw new RegistryError(
          Code.NOT_FOUND,
          "Not found. Of Apicurio's API, only the calls of serializers are supported",
        );
      if (match.error !== null) throw new RegistryError(match.error.status, match.error.message);
      const { route, params } = match;
      const call = new Call(registry, server, request, {
        route,
        params,
        context: null,
        query: new URLSearchParams(query),
      });
      return respond(await dispatch(route, call), JSON_TYPE);
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      return errorResponse(apiVersion, error);
    }
  };
}
