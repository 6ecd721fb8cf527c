/** Serves the routes of a schema registry on an HTTP port. */
import type { RunningBroker } from '../broker/broker';
import type { Api } from '../http/api';
import type { HttpClient } from '../http/security/http-security';
import { createApiHandler } from '../registry/api/handler';
import { BODY_SIZE_BYTES_MAX, errorResponse } from '../registry/api/http';
import type { Registry } from '../registry/registry';
import { registryOf } from './registry';
import { subjectAccessOf } from './subject-access';

const NO_BODY = Buffer.alloc(0);

/** Needs no broker: the registry may have any store. */
export function registryApi(registry: Registry, clusterId: () => string): Api<HttpClient> {
  const handler = createApiHandler(registry, { clusterId });
  return {
    async handle(request, client) {
      const { headers, method, target } = request;
      const body = method === 'POST' || method === 'PUT' ? await request.body(BODY_SIZE_BYTES_MAX) : NO_BODY;
      return handler({ method, target, headers, body, access: subjectAccessOf(client.permissions) });
    },
    errorResponse: ({ status, message }) => errorResponse(status, message),
  };
}

export const openRegistryApi = ({ clusterId, services }: RunningBroker): Api<HttpClient> =>
  registryApi(registryOf(services), () => clusterId);
