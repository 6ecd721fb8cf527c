/** The schemas and records that every client uses: a customer that refers to an address, in three versions. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runOk } from '../process';
import { pythonOf } from '../python';

export const FORMATS = ['AVRO', 'JSON', 'PROTOBUF'] as const;
export type Format = (typeof FORMATS)[number];

export interface Schemas {
  /** The name by which a customer refers to the address. */
  readonly referenceName: string;
  readonly address: string;
  /** The second version adds `email`. The third changes the type of `name`, which is incompatible. */
  readonly versions: readonly string[];
}

/** What a client program reads from the file that it is given. */
export interface Scenario {
  readonly bootstrap: string;
  readonly registryUrl: string;
  readonly schemas: Readonly<Record<Format, Schemas>>;
  /** A `FileDescriptorSet` in base64 for each version, as `protoc` compiles it. */
  readonly descriptorSets: readonly string[];
  /** One record for each of the first two versions. */
  readonly records: readonly object[];
  /** The topics to write. */
  readonly topics: Readonly<Record<Format, string>>;
  /** The topics that other clients have written. */
  readonly otherTopics: Readonly<Record<Format, readonly string[]>>;
}

const customer = { name: 'Zoë', address: { city: 'Oslo' }, scores: { chess: 7 } };
export const RECORDS: readonly object[] = [customer, { ...customer, email: 'zoe@example.com' }];

const VERSIONS = [1, 2, 3];

const avroCustomer = (version: number): object => ({
  type: 'record',
  name: 'Customer',
  namespace: 'shop',
  fields: [
    { name: 'name', type: version === 3 ? 'double' : 'string' },
    { name: 'address', type: 'shop.Address' },
    { name: 'scores', type: { type: 'map', values: 'int' } },
    ...(version === 1 ? [] : [{ name: 'email', type: 'string', default: '' }]),
  ],
});

const jsonCustomer = (version: number): object => ({
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'Customer',
  type: 'object',
  properties: {
    name: { type: version === 3 ? 'number' : 'string' },
    address: { $ref: 'address.json' },
    scores: { type: 'object', additionalProperties: { type: 'integer' } },
    email: version === 1 ? undefined : { type: 'string' },
  },
  required: ['name'],
  additionalProperties: false,
});

/** The customer is the second message, so that records need a message index. */
const protoCustomer = (version: number): string => `syntax = "proto3";
package shop;
import "address.proto";
import "google/protobuf/timestamp.proto";

message Visit { google.protobuf.Timestamp at = 1; }
message Customer {
  ${version === 3 ? 'double' : 'string'} name = 1;
  Address address = 2;
  map<string, int32> scores = 3;
  ${version === 1 ? '' : 'optional string email = 4;'}
}`;

export const SCHEMAS: Scenario['schemas'] = {
  AVRO: {
    referenceName: 'shop.Address',
    address: JSON.stringify({
      type: 'record',
      name: 'Address',
      namespace: 'shop',
      fields: [{ name: 'city', type: 'string' }],
    }),
    versions: VERSIONS.map((version) => JSON.stringify(avroCustomer(version))),
  },
  JSON: {
    referenceName: 'address.json',
    address: JSON.stringify({
      $id: 'address.json',
      type: 'object',
      properties: { city: { type: 'string' } },
    }),
    versions: VERSIONS.map((version) => JSON.stringify(jsonCustomer(version))),
  },
  PROTOBUF: {
    referenceName: 'address.proto',
    address: 'syntax = "proto3"; package shop; message Address { string city = 1; }',
    versions: VERSIONS.map(protoCustomer),
  },
};

export async function compileDescriptorSets(): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-protoc-'));
  const sets: string[] = [];
  try {
    writeFileSync(join(folder, 'address.proto'), SCHEMAS.PROTOBUF.address);
    for (const text of SCHEMAS.PROTOBUF.versions) {
      writeFileSync(join(folder, 'customer.proto'), text);
      const flags = ['-I.', '--include_imports', '--descriptor_set_out=set.bin'];
      await runOk(pythonOf('registry'), ['-m', 'grpc_tools.protoc', ...flags, 'customer.proto'], {
        cwd: folder,
        timeoutMs: 60_000,
      });
      sets.push(readFileSync(join(folder, 'set.bin'), 'base64'));
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return sets;
}
