/**
 * The invariant `permitted` for subjects. A tenant registers, reads and deletes schemas through the registry's routes and
 * as the HTTP API does, while it turns its own subject into an alias of the other tenant's and back.
 */
import { BACKGROUND_STEPS } from '../../../../src/schema/budget';
import { SchemaLoader } from '../../../../src/schema/formats/loader';
import { anonymous } from '../../../../src/security/principal';
import { restSchemasOf } from '../../../../src/services/in-broker/rest-schemas';
import { subjectAccessOf } from '../../../../src/services/in-broker/subject-access';
import { createApiHandler } from '../../../../src/services/registry/api/handler';
import { runJob } from '../../../../src/services/registry/job';
import { Registry } from '../../../../src/services/registry/registry';
import { DEFAULT_SETTINGS } from '../../../../src/services/registry/settings';
import { RegistryError } from '../../../../src/services/registry/state/errors';
import { check } from '../../violation';
import type { SimulatedNode } from '../node';
import { storeOf } from '../rival-registrars';
import type { Scene } from '../scene';
import { ownTopicOf } from './landlord';
import { otherThan, TENANT_ADDRESSES, type Tenant } from './ownership';

const subjectOf = (tenant: Tenant): string => `${ownTopicOf(tenant)}-value`;
/** Every schema names its author, and is compatible with all others. */
const signatureOf = (tenant: Tenant): string => `by tenant ${tenant}`;

function registryOn(scene: Scene, node: SimulatedNode): Registry {
  return new Registry({
    store: storeOf(node)!,
    settings: DEFAULT_SETTINGS,
    cacheBytes: 1 << 20,
    loader: new SchemaLoader(async () => {}),
    nowMs: () => scene.nowMs,
    runOnWorker: (job) => runJob(job, BACKGROUND_STEPS),
    runTask: () => Promise.reject(new Error('tenants encode no records')),
  });
}

/** It may never end, because the broker may die. */
export async function requestSubject(scene: Scene, tenant: Tenant, node: SimulatedNode): Promise<void> {
  const { random } = scene.world;
  const { rewinds } = scene;
  const registry = registryOn(scene, node);
  const requester = { principal: anonymous, remoteAddress: TENANT_ADDRESSES[tenant], request: 'HTTP' };
  const access = subjectAccessOf(node.broker!.services.authorizer!.permissionsOf(requester));
  const [own, foreign] = [subjectOf(tenant), subjectOf(otherThan(tenant))];
  const doc = `${signatureOf(tenant)}, number ${scene.count('schemas of tenants')}`;
  const schema = JSON.stringify({ type: 'record', name: 'Payment', doc, fields: [] });

  const send = async (method: string, target: string, fields?: object): Promise<string> => {
    const body = async () => Buffer.from(JSON.stringify(fields));
    const handler = createApiHandler(registry, { clusterId: () => '' });
    return [...(await handler({ method, target, headers: {}, body, access })).body].join('');
  };
  const schemas = restSchemasOf(registry, access);
  const setAlias = () => send('PUT', `/config/${own}`, { alias: random.pick([foreign, null]) });
  const register = async () => (await schemas.register(own, 'AVRO', schema)).parsed.source.text;
  const request = random.pick([
    setAlias,
    setAlias,
    setAlias,
    register,
    register,
    async () => (await schemas.version(own, 'latest'))?.parsed.source.text,
    async () => (await schemas.byId(registry.state.maxId('.'), own))?.parsed.source.text,
    () => send('POST', `/subjects/${own}/versions`, { schema }),
    () => send('GET', `/subjects/${own}/versions/latest`),
    () => send('DELETE', `/subjects/${own}?permanent=${random.chance(0.5)}`),
  ]);

  const response = await request().catch((error: unknown) => {
    if (!(error instanceof RegistryError) && rewinds === scene.rewinds) throw error;
  });
  check(
    !registry.state.versions(foreign).some((version) => version.schema.schema.includes(signatureOf(tenant))),
    () => `permitted: tenant ${tenant} has registered a schema in ${foreign}`,
  );
  check(
    !response?.includes(signatureOf(otherThan(tenant))),
    () => `permitted: tenant ${tenant} has read a schema of the other tenant: ${response}`,
  );
}
