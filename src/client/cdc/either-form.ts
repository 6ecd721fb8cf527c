/**
 * The input of `produce` may have Connect's decimals, dates and times in their readable form, or in the stored one that
 * `consume` prints. Only a decimal such as `"2500"` fits both, because that is also the base64 of another number.
 */
import { parseDecimal } from '../../schema/avro/numbers';
import { PayloadError } from '../../schema/errors';
import { type JsonNode, jsonBytesOf } from '../../text/json-syntax';
import type { ConnectSchema } from './connect-schema';
import { parseOrNull, textOf } from './json-fields';
import { converterOf, logicalTypeOf } from './logical-values';
import { storedJson } from './stored-values';

const MAY_BE_AMBIGUOUS = /"\d[\deE+]{3,}"/;

const isBase64 = (text: string): boolean =>
  text !== '' && Buffer.from(text, 'base64').toString('base64') === text;

const isAmbiguous = (node: JsonNode): boolean =>
  node.isVerbatim && isBase64(textOf(node)) && parseDecimal(textOf(node)) !== null;

/** The same JSON string with its first digit as an escape, which a user would not type for a number. */
const escaped = (node: JsonNode): string => `"\\u003${textOf(node)}"`;

/**
 * @param model  As for `storedJson`. Without it, the topic may have numeric decimals, so a number stays as it is.
 * @throws PayloadError
 */
export function storedFromEitherForm(json: Buffer, schema: ConnectSchema | null, model?: Buffer): Buffer {
  return storedJson(json, schema, Number.POSITIVE_INFINITY, model, (node, inner) => {
    const type = logicalTypeOf(inner);
    if (type === 'VariableScaleDecimal') return node.kind === 'object';
    if (type !== 'Decimal') return node.kind !== 'string';
    if (isAmbiguous(node))
      throw new PayloadError(
        `the decimal ${jsonBytesOf(node)} could be a number or base64: write a number without quotes, or base64 as ${escaped(node)}`,
      );
    return node.kind === 'number' ? model === undefined : isBase64(textOf(node));
  });
}

/** The same JSON value, written so that `storedFromEitherForm` takes all of it as stored. */
export function unambiguousJson(json: Buffer, schema: ConnectSchema): Buffer {
  const root = MAY_BE_AMBIGUOUS.test(json.toString('latin1')) ? parseOrNull(json) : null;
  if (root === null) return json;
  const convert = converterOf((node, inner) =>
    logicalTypeOf(inner) === 'Decimal' && isAmbiguous(node) ? escaped(node) : null,
  );
  return Buffer.from(convert(root, schema));
}
