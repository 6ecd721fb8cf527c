/** Counts the error codes in responses, in every field where the API's schema has one. */
import type { Api, Fields } from '../../protocol';
import type { BrokerCounters } from '../telemetry/counters';

/** A field that is an error code or contains error codes. */
interface ErrorField {
  readonly name: string;
  /** null for an error code. */
  readonly within: readonly ErrorField[] | null;
}

type Shape = Extract<Fields[string], { readonly shape: unknown }>['shape'];

/** Returns a function that counts the errors in a response. The error fields of each API are located once. */
export function errorCounter(counters: BrokerCounters): (api: Api, response: unknown) => void {
  const errorFieldsByApi: (readonly ErrorField[] | undefined)[] = [];
  return ({ key, response }, result) => {
    errorFieldsByApi[key] ??= errorFieldsOf(response.fields);
    visit(errorFieldsByApi[key], result as Record<string, unknown>, key, counters);
  };
}

function visit(
  errorFields: readonly ErrorField[],
  value: Readonly<Record<string, unknown>>,
  apiKey: number,
  counters: BrokerCounters,
): void {
  for (const { name, within } of errorFields) {
    const found = value[name];
    if (found === undefined || found === null || found === 0) continue;
    if (within === null) counters.refused(apiKey, found as number);
    else if (!Array.isArray(found)) visit(within, found as Record<string, unknown>, apiKey, counters);
    else for (const element of found) visit(within, element, apiKey, counters);
  }
}

function errorFieldsOf(fields: Fields): readonly ErrorField[] {
  return Object.entries(fields).flatMap(([name, field]): ErrorField[] => {
    if (/errorCode$/i.test(name)) return [{ name, within: null }];
    const within = placesWithin('shape' in field ? field.shape : field.type.shape);
    return within.length === 0 ? [] : [{ name, within }];
  });
}

function placesWithin(shape: Shape): readonly ErrorField[] {
  if (shape.kind === 'struct') return errorFieldsOf(shape.fields);
  if (shape.kind === 'array') return placesWithin(shape.element.shape);
  return shape.kind === 'nullable' ? placesWithin(shape.of.shape) : [];
}
