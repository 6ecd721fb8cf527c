/** Translates a Kafka Connect schema into a JSON Schema of the values that Connect's JSON converter reads unchanged. */
import { type Budget, checkDepth } from '../budget';
import { isJsonArray, isJsonObject, type JsonValue, parseJson } from '../json';

const BASE64 = '"^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$"';
const DECIMAL = 'org.apache.kafka.connect.data.Decimal';

const memberOf = (node: JsonValue | undefined, name: string): JsonValue | undefined =>
  isJsonObject(node) ? node.get(name) : undefined;

const mayBeAbsent = (node: JsonValue | undefined): boolean =>
  memberOf(node, 'optional') === true || memberOf(node, 'default') !== undefined;

/** Builds text, which keeps the bounds of an int64 exact. An unknown type accepts everything. */
function translate(node: JsonValue | undefined, depth: number): string {
  checkDepth(depth, 'the Connect schema');
  const inner = (name: string): string => translate(memberOf(node, name), depth + 1);
  const schema = (types: readonly string[], ...keywords: readonly string[]): string =>
    `{${[`"type":${JSON.stringify(mayBeAbsent(node) ? [...types, 'null'] : types)}`, ...keywords]}}`;
  const type = memberOf(node, 'type');
  switch (type) {
    case 'boolean':
    case 'string':
      return schema([type]);
    case 'int8':
    case 'int16':
    case 'int32':
    case 'int64': {
      const bound = 2n ** (BigInt(type.slice(3)) - 1n);
      return schema(['integer'], `"minimum":${-bound},"maximum":${bound - 1n},"examples":[0]`);
    }
    case 'float':
    case 'double':
      return schema(['number', 'string'], '"pattern":"^(?:NaN|-?Infinity)$"');
    case 'bytes':
      return memberOf(node, 'name') === DECIMAL
        ? schema(['number', 'string'], `"pattern":${BASE64},"minLength":1`)
        : schema(['string'], `"pattern":${BASE64}`);
    case 'array':
      return schema(['array'], `"items":${inner('items')}`);
    case 'map':
      return memberOf(memberOf(node, 'keys'), 'type') === 'string'
        ? schema(['object'], `"additionalProperties":${inner('values')}`)
        : schema(
            ['array'],
            `"items":{"type":"array","minItems":2,"maxItems":2,"items":[${inner('keys')},${inner('values')}]}`,
          );
    case 'struct': {
      const listed = memberOf(node, 'fields');
      const fields = isJsonArray(listed) ? listed : [];
      const nameOf = (field: JsonValue): string => JSON.stringify(String(memberOf(field, 'field')));
      return schema(
        ['object'],
        `"properties":{${fields.map((field) => `${nameOf(field)}:${translate(field, depth + 1)}`)}}`,
        `"required":[${fields.filter((field) => !mayBeAbsent(field)).map(nameOf)}]`,
        '"additionalProperties":false',
      );
    }
    default:
      return '{}';
  }
}

/** @throws JsonSyntaxError, LimitError */
export const jsonSchemaOfConnect = (text: string, budget: Budget): string =>
  translate(parseJson(text, budget), 0);
