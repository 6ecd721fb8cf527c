/** Serves the routes of a schema registry on an HTTP port. */
import type { RunningBroker } from '../../broker/broker';
import type { Api } from '../../http/api';
import type { HttpClient } from '../../http/security/http-security';
import type { RegistryAccess } from '../registry/access';
import { createApiHandler } from '../registry/api/handler';
import { BODY_SIZE_BYTES_MAX, errorResponse } from '../registry/api/http';
import type { Registry } from '../registry/registry';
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
      const run = (body: Buffer, checked: RegistryAccess) =>
        handler({ method, target, headers, body, access: checked });
      if (method === 'POST' || method === 'PUT')
        return request.body(BODY_SIZE_BYTES_MAX).then((body) => run(body, access));
      if (method !== 'GET') return run(NO_BODY, access);
      return lookUps.fill(target, headers.accept, access, (recorded) => run(NO_BODY, recorded));
    },
    findCached: (target, accept, { permissions }) =>
      lookUps.find(target, accept, subjectAccessOf(permissions)),
    errorResponse: ({ status, message }) => errorResponse(status, message),
  };
}

export const openRegistryApi = ({ clusterId, services }: RunningBroker): Api<HttpClient> =>
  registryApi(registryOf(services), () => clusterId);
