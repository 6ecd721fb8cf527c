/** The broker's own registry as the HTTP API uses it, with one caller's permissions. */
import type { RegistryAccess, RegistryAction } from '../registry/access';
import type { OnRejected, Schemas } from '../registry/schemas';
import { RegistryError, RegistryErrorCode } from '../registry/state/errors';
import type { StoredSchema, SubjectVersion } from '../registry/state/types';
import { authorizedSubject, schemaWithId } from '../registry/subject-names';
import { schemasNamed } from '../registry/validation/subjects';
import type { RestSchema, RestSchemas, RestSchemaVersion } from '../rest/context';

export function restSchemasOf(
  registry: Schemas,
  access: RegistryAccess,
  onRejected?: OnRejected,
): RestSchemas {
  const demand = (action: RegistryAction, name: string): string =>
    authorizedSubject(registry.state, name, (subject) => {
      if (!access.may(action, subject))
        throw new RegistryError(RegistryErrorCode.FORBIDDEN, `No permission to ${action} subject ${subject}`);
    });
  const versionsOf = ({ context, id }: StoredSchema): readonly SubjectVersion[] =>
    registry.state.versionsById(context, id);
  const isReadable = (schema: StoredSchema | null): boolean =>
    schema !== null && versionsOf(schema).some(({ subject }) => access.sees('read', subject));
  const readable = async (find: () => StoredSchema | null): Promise<RestSchema | null> => {
    // The schema, or the caller's version of it, may have been registered through another broker a moment ago.
    if (!isReadable(find())) await registry.catchUp();
    const schema = find();
    if (schema === null) return null;
    if (!isReadable(schema))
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
    byId: (id, subject) => readable(() => schemaWithId(registry.state, id, subject)),
    byGuid: (guid) => readable(() => registry.findGuid(guid)[0] ?? null),
    async version(subject, version) {
      await registry.catchUp();
      const found = registry.findVersion(demand('read', subject), version);
      return found && parsedVersion(found);
    },
    async versionOf(subject, id) {
      const find = (): number | null =>
        registry.state
          .versions(demand('read', subject))
          .findLast(({ isDeleted, schema }) => schema.id === id && !isDeleted)?.version ?? null;
      return find() ?? registry.catchUp().then(find);
    },
    async register(name, schemaType, schema) {
      // For the aliases. Without a writer, `register` still finds a schema that is known.
      await registry.catchUp().catch(() => {});
      const subject = demand('register', name);
      return parsedVersion(await registry.register(subject, { schema, schemaType }, { onRejected }));
    },
  };
}
