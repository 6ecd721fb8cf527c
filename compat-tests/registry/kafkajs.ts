import { SchemaRegistry, SchemaType } from '@kafkajs/confluent-schema-registry';
import type { NodeClient } from './node-client';
import type { Scenario } from './schemas';

export function kafkajsClient({ registryUrl, schemas, topics }: Scenario): NodeClient {
  const newRegistry = () =>
    new SchemaRegistry({ host: registryUrl }, { [SchemaType.PROTOBUF]: { messageName: 'Customer' } });
  return {
    name: '@kafkajs/confluent-schema-registry',
    async serialize(format, version, record) {
      const { address, referenceName, versions } = schemas[format];
      const registry = newRegistry();
      const type = SchemaType[format] as SchemaType.JSON;
      const subject = `${topics[format]}-address`;
      await new SchemaRegistry({ host: registryUrl }).register({ type, schema: address }, { subject });
      const references = [{ name: referenceName, subject, version: 1 }];
      const { id } = await registry.register(
        { type, schema: versions[version]!, references },
        { subject: `${topics[format]}-value` },
      );
      return newRegistry().encode(id, record);
    },
    deserialize: (_format, _topic, value) => newRegistry().decode(value),
  };
}
