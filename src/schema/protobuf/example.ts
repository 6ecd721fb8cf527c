/** A message in which every field is set to its simplest value, and of each oneof the first. */
import type { DescMessage } from '@bufbuild/protobuf';
import { type ReflectMessage, reflect } from '@bufbuild/protobuf/reflect';
import { type Budget, checkDepth } from '../budget';

/** These have no JSON form while they are empty. */
const NEVER_EMPTY = /^google\.protobuf\.(?:Any|Value)$/;

export function exampleMessage(
  type: DescMessage,
  budget: Budget,
  open: readonly DescMessage[] = [],
): ReflectMessage {
  checkDepth(open.length, 'the example');
  const [message, path] = [reflect(type), [...open, type]];
  for (const field of type.typeName.startsWith('google.protobuf.') ? [] : type.fields) {
    budget.spend(100);
    if (field.fieldKind === 'map' || (field.oneof !== undefined && field.oneof.fields[0] !== field)) continue;
    if (field.message === undefined) {
      if (field.fieldKind !== 'list') message.set(field, message.get(field));
    } else if (!path.includes(field.message) && !NEVER_EMPTY.test(field.message.typeName)) {
      const inner = exampleMessage(field.message, budget, path);
      if (field.fieldKind === 'list') message.get(field).add(inner);
      else message.set(field, inner);
    }
  }
  return message;
}
