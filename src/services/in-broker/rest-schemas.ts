/** The broker's own registry as the HTTP API uses it, with one caller's permissions. */
import type { RegistryAccess, RegistryAction } from '../registry/access';
import type { OnRejected, Schemas } from '../registry/schemas';
import { RegistryError, RegistryErrorCode } from '../registry/state/errors';
import { normalizeSubject } from '../registry/state/names';
import { resolveAlias } from '../registry/state/scopes';
import type { StoredSchema, SubjectVersion } from '../registry/state/types';
import { schemasNamed } from '../registry/validation/subjects';
import type { RestSchema, RestSchemas, RestSchemaVersion } from '../rest/context';

export function restSchemasOf(
  registry: Schemas,
  access: RegistryAccess,
  onRejected?: OnRejected,
): RestSchemas {
  /** Returns the subject, or the target of its alias. The caller needs the permission for both. */
  const demand = (action: RegistryAction, name: string): string => {
    const named = normalizeSubject(name);
    const target = resolveAlias(registry.state, named);
    for (const subject of new Set([named, target])) {
      if (!access.may(action, subject))
        throw new RegistryError(RegistryErrorCode.FORBIDDEN, `No permission to ${action} subject ${subject}`);
    }
    return target;
  };
  const versionsOf = ({ context, id }: StoredSchema): readonly SubjectVersion[] =>
    registry.state.versionsById(context, id);
  const readable = async (schema: StoredSchema | null): Promise<RestSchema | null> => {
    if (schema === null) return null;
    const isReadable = (): boolean => versionsOf(schema).some(({ subject }) => access.sees('read', subject));
    // The caller's subject may have been registered through another broker a moment ago.
    if (!isReadable()) await registry.catchUp();
    if (!isReadable())
      throw new RegistryError(RegistryErrorCode.FORBIDDEN, `No permission to read schema ${schema.id}`);
    return { id: schema.id, guid: schema.guid, parsed: await registry.parse(schema) };
  };
  const parsedVersion = async ({ schema, subject, version }: SubjectVersion): Promise<RestSchemaVersion> => ({
    id: schema.id,
    guid: schema.guid,
    parsed: await registry.parse(schema),
    subject,
    version,
  });
  let caughtUp: Promise<void> | undefined;
  return {
    async subjectsOf(name) {
      // Only once, because binary data can look like any number of ids. Without a writer the local state must do.
      if (schemasNamed(registry.state, name).length === 0) {
        caughtUp ??= registry.catchUp().catch(() => {});
        await caughtUp;
      }
      return schemasNamed(registry.state, name)
        .flatMap(versionsOf)
        .map(({ subject }) => subject);
    },
    byId: async (id, subject) => readable(await registry.byId(id, subject)),
    byGuid: async (guid) => readable(await registry.byGuid(guid)),
    async version(subject, version) {
      demand('read', subject);
      const found = await registry.version(subject, version);
      // Again, because the look-up may have learned of an alias.
      demand('read', found?.subject ?? subject);
      return found && parsedVersion(found);
    },
    async versionOf(subject, id) {
      const find = (): number | null =>
        registry.state
          .versions(demand('read', subject))
          .findLast(({ isDeleted, schema }) => schema.id === id && !isDeleted)?.version ?? null;
      return find() ?? registry.catchUp().then(find);
    },
    async register(subject, schemaType, schema) {
      // For the aliases. Without a writer, `register` still finds a schema that is known.
      await registry.catchUp().catch(() => {});
      demand('register', subject);
      return parsedVersion(await registry.register(subject, { schema, schemaType }, { onRejected }));
    },
  };
}
