/** .proto files. */
import { generateProtoFile } from '../../support/proto-files';
import { exerciseSchema } from './protobuf';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

const TOKENS = [
  ...';{}=.,-[]()<>"\\/',
  '/*',
  'message M {',
  'oneof o {',
  'option (a).b = {',
  'a: [',
  'reserved 1;',
  'option map_entry = true;',
  'optional M m = 1;',
  'import "other.proto";',
  'import weak "hidden.proto";',
  'a.',
  '9',
];

export const createTarget = (): FuzzTarget<string> => ({
  generate(random) {
    const text = generateProtoFile(random);
    return random.chance(0.7) ? mutateText(random, text, TOKENS) : text;
  },
  run: exerciseSchema,
  countShare: 0.1,
});
