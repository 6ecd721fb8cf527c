import { restSchemasOf } from '../../../../src/services/in-broker/rest-schemas';
import { TestRegistry } from '../registry/support/memory-store';

test('the HTTP API reaches no schema of a forbidden subject by id, GUID or alias', async () => {
  const test = new TestRegistry();
  const { guid, id } = (await test.registry.register('secret', { schema: '"int"' })).schema;
  await test.call('PUT /config/alias', { alias: 'secret' });
  const may = (_action: string, subject: string | null): boolean => subject !== 'secret';
  const schemas = restSchemasOf(test.registry, { may, sees: may });
  const attempts = [
    () => schemas.byId(id, 'open'),
    () => schemas.byGuid(guid),
    () => schemas.version('alias', 'latest'),
    () => schemas.versionOf(':.:secret', id),
    () => schemas.register('alias', 'AVRO', '"long"'),
  ];
  for (const attempt of attempts) await expect(attempt()).rejects.toMatchObject({ errorCode: 40301 });
  await schemas.register('open', 'AVRO', '"int"');
  expect([(await schemas.byId(id, 'open'))?.id, await schemas.versionOf('open', id)]).toEqual([id, 1]);
});

test.each([1, 2])(
  'an alias that appears during wait %i for the writer redirects no registration',
  async (count) => {
    const test = new TestRegistry();
    const other = new TestRegistry(test.store.log);
    const catchUp = test.store.catchUp.bind(test.store);
    let waits = 0;
    test.store.catchUp = async () => {
      if (++waits === count) await other.call('PUT /config/own', { alias: 'secret' });
      await catchUp();
    };
    const may = (_action: string, subject: string | null): boolean => subject !== 'secret';
    const result = await restSchemasOf(test.registry, { may, sees: may })
      .register('own', 'AVRO', '"int"')
      .then(
        ({ subject }) => subject,
        ({ errorCode }) => errorCode,
      );
    expect([result, test.store.state.versions('secret')]).toEqual([count === 1 ? 40301 : 'own', []]);
  },
);
