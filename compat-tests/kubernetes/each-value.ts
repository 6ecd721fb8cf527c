/** Changes each value in the chart's schema in turn, once with all features off and once with all of them on. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { CHART } from './release';

type Values = Readonly<Record<string, unknown>>;

interface Schema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly string[];
  readonly $ref?: string;
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly propertyNames?: Schema;
  readonly definitions?: Readonly<Record<string, Schema>>;
}

const read = (name: string) => parse(readFileSync(join(CHART, name), 'utf8'));

/** Helm itself reads these. */
const OF_HELM: readonly string[] = ['global', 'enabled'];

/** Where any value of the right type would not do. */
const samples: Values = {
  secretConfig: { 'ssl.key.password': { name: 'other', key: 'other' } },
  'sasl.users': [{ name: 'other' }],
  'external.advertisedPorts': [30_001, 30_002, 30_003],
  'sasl.authorizer': false,
  founding: false,
  voters: 1,
};

function pathsOf(schema: Schema, root: Schema, path = ''): (readonly [string, Schema])[] {
  const own = schema.$ref === undefined ? schema : root.definitions![schema.$ref.split('/').at(-1)!]!;
  const children =
    own.propertyNames?.enum?.map((name): [string, Schema] => [name, { type: 'integer' }]) ??
    Object.entries(own.properties ?? {});
  if (children.length === 0) return [[path, own]];
  return children.flatMap(([name, child]) => pathsOf(child, root, path === '' ? name : `${path}.${name}`));
}

function otherValue(schema: Schema, current: unknown): unknown {
  if (schema.enum !== undefined) return schema.enum.findLast((choice) => choice !== current);
  switch ([schema.type].flat()[0]) {
    case 'boolean':
      return !current;
    case 'integer':
      return 7;
    case 'string':
      return 'other';
    case 'array':
      return [otherValue(schema.items ?? { type: 'object' }, null)];
    default:
      return { name: 'other' };
  }
}

const valueAt = (values: Values, path: string): unknown =>
  path.split('.').reduce<unknown>((parent, name) => (parent as Values | undefined)?.[name], values);

const withValue = (values: Values, [name, ...rest]: readonly string[], value: unknown): Values => ({
  ...values,
  [name!]: rest.length === 0 ? value : withValue((values[name!] ?? {}) as Values, rest, value),
});

export async function changeEachValue(
  render: (values: object) => Promise<string>,
  secured: Values,
): Promise<void> {
  const [schema, defaults]: [Schema, Values] = [read('values.schema.json'), read('values.yaml')];
  const enabled = { enabled: true };
  const allOn = {
    ...secured,
    listeners: { client: { advertise: 'pod' } },
    external: enabled,
    monitoring: enabled,
    networkPolicy: enabled,
    rackAwareness: enabled,
    serviceAccount: { create: true },
  };
  const paths = pathsOf(schema, schema).filter(([path]) => !OF_HELM.includes(path));
  assert.ok(paths.length > 60);
  const ignoredWith = async (base: Values, isOn: boolean): Promise<string[]> => {
    const before = await render(base);
    assert.doesNotMatch(before, /WARNING/);
    const ignored: string[] = [];
    for (const [path, own] of paths) {
      // Without logins, false only confirms what is so.
      if (!isOn && path === 'sasl.authorizer') continue;
      const inherited = path.endsWith('.protocol') ? base.securityProtocol : undefined;
      const current = inherited ?? valueAt(base, path) ?? valueAt(defaults, path);
      const values = withValue(base, path.split('.'), samples[path] ?? otherValue(own, current));
      const after = await render(values).catch((error: Error) => {
        assert.match(error.message, /execution error/, `${path} has no valid sample`);
        return 'rejected';
      });
      if (after === before || (isOn && after.includes(`WARNING: ${path} `)))
        ignored.push(`${path} with all features ${isOn ? 'on' : 'off'}`);
    }
    return ignored;
  };
  assert.deepEqual((await Promise.all([ignoredWith({}, false), ignoredWith(allOn, true)])).flat(), []);
}
