/** The envelope of v3: every object has a kind and links, and every path names the cluster. */

import type { Cluster, ClusterView } from '../../../client/cluster';
import type { ApiResponse } from '../../../http/api';
import { administrationDenial } from '../denials';
import { notFound, RestErrorCode } from '../errors';
import { type Fields, requiredBody } from '../fields';
import { JSON_TYPE } from '../formats';
import { type Call, controlBody, listPieces, type RestRoute, responseOf } from '../routing/route';

export const CLUSTER_PATH = '/v3/clusters/:cluster_id';

export interface ClusterCall extends Call {
  readonly cluster: Cluster;
  readonly clusterId: string;
  /** Empty if the route takes none. */
  readonly body: Buffer;
}

type Segment = string | number;

/** @param path  Below the cluster's. */
export function clusterRoute(
  method: RestRoute['method'],
  path: string,
  handle: (call: ClusterCall) => Promise<ApiResponse>,
): RestRoute {
  const hasBody = method !== 'GET' && method !== 'DELETE';
  return {
    method,
    path: CLUSTER_PATH + path,
    consumes: hasBody ? [JSON_TYPE] : [],
    produces: [JSON_TYPE],
    async handle(call) {
      const body = hasBody
        ? await controlBody(call, administrationDenial(call.permissions))
        : Buffer.alloc(0);
      return call.clients.use(call.caller, async ({ cluster }) =>
        handle({ ...call, cluster, clusterId: await checkClusterId(call, cluster), body }),
      );
    },
  };
}

export async function checkClusterId({ params }: Call, cluster: Cluster): Promise<string> {
  const { clusterId } = await cluster.retrying(() => cluster.describeOnce([]));
  if (clusterId !== params.cluster_id) throw notFound(`Cluster ${params.cluster_id}`);
  return clusterId!;
}

export const describeBrokers = (cluster: Cluster): Promise<ClusterView> =>
  cluster.retrying(() => cluster.describe([]));

export const bodyOf = ({ body }: ClusterCall, known: readonly string[]): Fields =>
  requiredBody(body, known, RestErrorCode.INVALID_PAYLOAD);

export function found<T>(item: T | null | undefined, what: string): T {
  if (item === undefined || item === null) throw notFound(what);
  return item;
}

export type Scope = Pick<ClusterCall, 'baseUrl' | 'clusterId'>;

export const urlOf = ({ baseUrl, clusterId }: Scope, path: readonly Segment[]): string =>
  [`${baseUrl}/v3/clusters`, ...[clusterId, ...path].map(encodeURIComponent)].join('/');

export const link = (scope: Scope, ...path: readonly Segment[]): { readonly related: string } => ({
  related: urlOf(scope, path),
});

/** @param names  The parts of the resource's name, after the cluster's. */
export const resource = (
  scope: Scope,
  kind: string,
  path: readonly Segment[],
  ...names: readonly string[]
) => ({
  kind,
  metadata: {
    self: urlOf(scope, path),
    resource_name: [`crn:///kafka=${scope.clusterId}`, ...names].join('/'),
  },
  cluster_id: scope.clusterId,
});

function listPrefix({ baseUrl, request }: Call, kind: string): string {
  const metadata = { self: baseUrl + request.target, next: null };
  return `{"kind":"${kind}List","metadata":${JSON.stringify(metadata)},"data":`;
}

/** A list at the request's URL. */
export const listResponse = <T>(
  call: Call,
  kind: string,
  items: readonly T[],
  toJson: (item: T) => unknown,
): ApiResponse =>
  responseOf(
    200,
    JSON_TYPE,
    listPieces(listPrefix(call, kind), items, (item) => JSON.stringify(toJson(item)), '}'),
  );

/** For a list that is too long to hold in memory. The next part is read when the client has taken this one. */
export function streamedListResponse(
  call: Call,
  kind: string,
  parts: AsyncIterable<readonly unknown[]>,
): ApiResponse {
  async function* pieces(): AsyncGenerator<string> {
    yield `${listPrefix(call, kind)}[`;
    let separator = '';
    for await (const items of parts) {
      if (items.length === 0) continue;
      yield separator + JSON.stringify(items).slice(1, -1);
      separator = ',';
    }
    yield ']}';
  }
  return responseOf(200, JSON_TYPE, pieces());
}
