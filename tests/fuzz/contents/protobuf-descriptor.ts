/** Protobuf schemas that are given as a `FileDescriptorProto` in base64. */
import { SchemaError } from '../../../src/schema/errors';
import { SeededRandom } from '../../sim/random';
import { generateProtoFile } from '../../support/proto-files';
import { attempt, exerciseSchema, mutateBytes, parseProtobuf } from './protobuf';
import type { FuzzTarget } from './target';

const WITH_METADATA = `syntax = "proto3"; import "confluent/meta.proto";
  message M { string a = 1 [(confluent.field_meta) = { doc: "d" tags: "t" params { key: "scale" value: "2" } rules { name: "r" } }]; }`;

export function createTarget(): FuzzTarget<string> {
  const texts = Array.from({ length: 40 }, (_, seed) => generateProtoFile(new SeededRandom(seed)));
  const samples = [WITH_METADATA, ...texts]
    .flatMap(
      (text) =>
        attempt((budget) => parseProtobuf(text, true, budget).print('serialized', budget), SchemaError) ?? [],
    )
    .map((base64) => Buffer.from(base64, 'base64'));
  return {
    generate: (random) => mutateBytes(random, random.pick(samples)).toString('base64'),
    run: exerciseSchema,
    countShare: 0.1,
  };
}
