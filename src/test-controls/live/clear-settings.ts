/** Returns settings, quotas, ACLs and users to their state at the start, except for what running clients need. */

import { mechanismCode } from '../../client/admin/passwords';
import { ResourceType } from '../../config/config-entry';
import { aclKey } from '../../metadata/acl-filter';
import { isStatementResource } from '../../metadata/stated-retention';
import type { MetadataImage, TopicImage } from '../../metadata/types';
import { withConfigs } from './kept-topics';
import type { Operations } from './operations';

const ALLOW = 3;
const RESTORED_TYPES: readonly number[] = [
  ResourceType.broker,
  ResourceType.clientMetrics,
  ResourceType.group,
];

type Values = ReadonlyMap<string, unknown>;

export const areEqual = (one: Values = new Map(), other: Values = new Map()): boolean =>
  one.size === other.size && [...one].every(([key, value]) => other.get(key) === value);

export async function restoreConfigs(
  operations: Operations,
  initial: MetadataImage,
  settingsOf: (topic: TopicImage) => TopicImage['configs'],
  liveGroupIds: ReadonlySet<string>,
): Promise<void> {
  const { image } = operations.metadata;
  const resources = operations.topics().flatMap((topic) => {
    const wanted = settingsOf(topic);
    return areEqual(topic.configs, wanted) ? [] : withConfigs(ResourceType.topic, topic.name, wanted);
  });
  for (const [key, { name, type }] of new Map([...initial.resources, ...image.resources])) {
    if (!RESTORED_TYPES.includes(type) || (type === ResourceType.group && liveGroupIds.has(name))) continue;
    if (isStatementResource(type, name)) continue;
    const wanted = initial.resources.get(key)?.configs;
    if (!areEqual(image.resources.get(key)?.configs, wanted))
      resources.push(withConfigs(type, name, wanted ?? []));
  }
  if (resources.length > 0)
    await operations.run('restore the settings', (done) =>
      operations.metadata.alterConfigs({ resources, validateOnly: false, isForAllNodes: true }, done),
    );
}

export async function restoreQuotas(operations: Operations, initial: MetadataImage): Promise<void> {
  const quotas = [...operations.metadata.image.quotas.changesSince(initial.quotas)]
    .filter(([before, after]) => !areEqual(before?.values, after?.values))
    .map(([before, after]) => {
      const names = new Set([...(before?.values.keys() ?? []), ...(after?.values.keys() ?? [])]);
      const changes = Array.from(names, (name) => ({ name, value: before?.values.get(name) ?? null }));
      return { entity: (before ?? after)!.entity, changes };
    });
  if (quotas.length > 0)
    await operations.run('restore the quotas', (done) =>
      operations.metadata.alterQuotas({ quotas, validateOnly: false }, done),
    );
}

/** @param principals  Of the running clients, such as `User:alice`. They keep their passwords and permissions. */
export async function removeAccess(
  operations: Operations,
  initial: MetadataImage,
  principals: ReadonlySet<string>,
): Promise<void> {
  const { acls, users } = operations.metadata.image;
  const initialAcls = new Set(Array.from(initial.acls.values(), aclKey));
  const isUsed = (principal: string): boolean =>
    principal === 'User:*' ? principals.size > 0 : principals.has(principal);
  const filters = [...acls.values()].filter(
    (acl) => !initialAcls.has(aclKey(acl)) && !(acl.permissionType === ALLOW && isUsed(acl.principal)),
  );
  if (filters.length > 0)
    await operations.run('delete the ACLs', (done) => operations.metadata.deleteAcls({ filters }, done));
  for (const { credentials, name } of users.values()) {
    if (initial.users.has(name) || isUsed(`User:${name}`)) continue;
    // A request may name a user only once.
    for (const mechanism of credentials.keys()) {
      const deletions = [{ user: name, mechanism: mechanismCode(mechanism) }];
      await operations.run(`delete user ${name}`, (done) =>
        operations.metadata.alterCredentials({ deletions, settings: [] }, done),
      );
    }
  }
}
