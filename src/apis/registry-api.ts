/** Serves the routes of a schema registry on an HTTP port. */
import type { RunningBroker } from '../broker/broker';
import type { Api } from '../http/api';
import type { HttpClient } from '../http/security/http-security';
import { FULL_ACCESS } from '../registry/access';
import { createApiHandler } from '../registry/api/handler';
import { BODY_SIZE_BYTES_MAX, errorResponse } from '../registry/api/http';
import type { Registry } from '../registry/registry';
import { everyRight } from '../security/authorizer/permissions';
import { LookUpCache } from './look-up-cache';
import { registryOf } from './registry';
import { subjectAccessOf } from './subject-access';

const NO_BODY = Buffer.alloc(0);

/** Needs no broker: the registry may have any store. */
export function registryApi(registry: Registry, clusterId: () => string): Api<HttpClient> {
  const handler = createApiHandler(registry, { clusterId });
  const lookUps = new LookUpCache(registry);
  return {
    handle(request, client) {
      const { headers, method, target } = request;
      const access = subjectAccessOf(client.permissions, client.caller.principal);
      const run = (body: Buffer) => handler({ method, target, headers, body, access });
      if (method === 'POST' || method === 'PUT') return request.body(BODY_SIZE_BYTES_MAX).then(run);
      // With an authorizer, each request must pass the ACLs.
      return method === 'GET' && access === FULL_ACCESS
        ? lookUps.fill(target, headers.accept, () => run(NO_BODY))
        : run(NO_BODY);
    },
    findCached: (target, accept, { permissions }) =>
      permissions === everyRight ? lookUps.find(target, accept) : undefined,
    errorResponse: ({ status, message }) => errorResponse(status, message),
  };
}

export const openRegistryApi = ({ clusterId, services }: RunningBroker): Api<HttpClient> =>
  registryApi(registryOf(services), () => clusterId);
