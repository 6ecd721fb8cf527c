/** @confluentinc/schemaregistry. It is installed into the cache folder, as it depends on the SDKs of three clouds. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type * as Protobuf from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { runOk } from '../process';
import { cacheFolder } from '../suite';
import type { NodeClient } from './node-client';
import type { Format, Scenario } from './schemas';

const PACKAGE = '@confluentinc/schemaregistry';
const VERSION = '1.10.1';

interface Client {
  register(subject: string, schema: object): Promise<number>;
}

type Serializer = new (
  client: Client,
  serdeType: string,
  settings: object,
) => { serialize(topic: string, record: object): Promise<Buffer> };
type Deserializer = new (
  client: Client,
  serdeType: string,
  settings: object,
) => { deserialize(topic: string, value: Buffer): Promise<object> };

type Library = Record<`${'Avro' | 'Json' | 'Protobuf'}Serializer`, Serializer> &
  Record<`${'Avro' | 'Json' | 'Protobuf'}Deserializer`, Deserializer> & {
    readonly SchemaRegistryClient: new (settings: object) => Client;
    readonly SerdeType: { readonly VALUE: string };
  };

const NAMES = { AVRO: 'Avro', JSON: 'Json', PROTOBUF: 'Protobuf' } as const;
const folder = (): string => cacheFolder(`registry/javascript-${VERSION}`);

export async function installConfluentClient(): Promise<void> {
  // npm writes the lock file last.
  if (existsSync(join(folder(), 'package-lock.json'))) return;
  const flags = ['--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'];
  await runOk('npm', ['install', '--prefix', folder(), ...flags, `${PACKAGE}@${VERSION}`], {
    timeoutMs: 900_000,
  });
}

export function confluentClient({ descriptorSets, registryUrl, schemas, topics }: Scenario): NodeClient {
  const load = createRequire(join(folder(), 'package.json'));
  const library: Library = load(PACKAGE);
  const protobuf: typeof Protobuf = load('@bufbuild/protobuf');
  const newClient = (): Client => new library.SchemaRegistryClient({ baseURLs: [registryUrl] });
  const serializer = (format: Format, settings: object) =>
    new library[`${NAMES[format]}Serializer`](newClient(), library.SerdeType.VALUE, settings);
  return {
    name: PACKAGE,
    async serialize(format, version, record) {
      const topic = topics[format];
      if (format === 'PROTOBUF') {
        const set = protobuf.fromBinary(
          FileDescriptorSetSchema,
          Buffer.from(descriptorSets[version]!, 'base64'),
        );
        const registry = protobuf.createFileRegistry(set);
        const message = protobuf.create(registry.getMessage('shop.Customer')!, { ...record });
        return serializer(format, { autoRegisterSchemas: true, registry }).serialize(topic, message);
      }
      const { address, referenceName, versions } = schemas[format];
      const subject = `${topic}-address`;
      await newClient().register(subject, { schemaType: format, schema: address });
      const references = [{ name: referenceName, subject, version: 1 }];
      await newClient().register(`${topic}-value`, {
        schemaType: format,
        schema: versions[version],
        references,
      });
      return serializer(format, { useLatestVersion: true }).serialize(topic, record);
    },
    async deserialize(format, topic, value) {
      const deserializer = new library[`${NAMES[format]}Deserializer`](
        newClient(),
        library.SerdeType.VALUE,
        {},
      );
      const record = await deserializer.deserialize(topic, value);
      return JSON.parse(JSON.stringify(record), (key, member) => (key === '$typeName' ? undefined : member));
    },
  };
}
