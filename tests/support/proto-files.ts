/** Generates .proto files. Most are valid; the rest break one or two rules, or have a token out of place. */
import type { SeededRandom } from '../sim/random';

/** What the generated files may import, by path. */
export const PROTO_REFERENCES: Readonly<Record<string, string>> = {
  'options.proto': `syntax = "proto2"; package opt;
    import "google/protobuf/descriptor.proto"; import "google/protobuf/any.proto";
    enum Level { LOW = 1; HIGH = 2; }
    message Rule {
      optional sint64 min = 1; repeated string tags = 2; optional Rule inner = 3; optional Level level = 4;
      oneof limit { double real = 5; bool flag = 6; } map<string, fixed32> sizes = 7; optional google.protobuf.Any any = 8;
      extensions 100 to 199;
    }
    extend Rule { optional bytes extra = 100; }
    ${['File', 'Message', 'Field', 'Oneof', 'Enum', 'EnumValue', 'Service', 'Method', 'ExtensionRange']
      .map(
        (target) => `extend google.protobuf.${target}Options {
          optional Rule rule_${target} = 5001; repeated uint32 list_${target} = 5002; optional float real_${target} = 5003;
        }`,
      )
      .join('\n')}`,
  'hidden.proto': 'syntax = "proto3"; package a.hidden; message Hidden {}',
  'public.proto': 'syntax = "proto3"; package a.b; message Shared { enum Kind { KIND_ZERO = 0; } }',
  'other.proto': `syntax = "proto2"; package a; import public "public.proto"; import "hidden.proto";
    message Open { optional hidden.Hidden hidden = 1; extensions 10 to 999; } enum Closed { CLOSED_ONE = 1; }`,
};

const INTEGERS = [
  'int32',
  'int64',
  'uint32',
  'uint64',
  'sint32',
  'sint64',
  'fixed32',
  'fixed64',
  'sfixed32',
  'sfixed64',
];
const SCALARS = [...INTEGERS, 'float', 'double', 'bool', 'string', 'bytes'];
const STRINGS = [
  '""',
  '"abc"',
  '\'a"b\' "c"',
  '"é\\n\\t\\\\"',
  '"\\303\\251\\x41"',
  '"\\u00e9\\U0001F600\\ud83d\\ude00"',
  '"\\0\\a\\?"',
];
const REALS = [
  '0',
  '-0.0',
  '1.5',
  '.25',
  '1.',
  '1e10',
  '-2.5E-3',
  '1e+30',
  '16777217',
  'inf',
  '-inf',
  'nan',
  '0x10',
  '017',
];
const ODD_VALUES = [
  '-1',
  '2147483648',
  '-2147483649',
  '4294967296',
  '9223372036854775808',
  '18446744073709551616',
  '1.0',
  '08',
  '1f',
  '0x',
  '+1',
  'True',
  'word',
  '"text"',
  '"\\q"',
  '"\\U00110000"',
  '{}',
  '-0',
  '- 1',
  '-word',
];
const ODD_NUMBERS = [
  0, -1, 1, 2, 3, 18_999, 19_000, 19_999, 50, 105, 536_870_911, 536_870_912, 2_147_483_648,
];
const ODD_NAMES = [
  'a',
  'b',
  'x_y',
  'xY',
  'X_Y',
  '_f1',
  'f1',
  'f_1',
  'M1',
  'key',
  'message',
  'optional',
  'map',
  'max',
  'string',
  'F1Entry',
  'old',
];
const ODD_TYPES = [
  'Missing',
  'f1',
  'a',
  'b.Shared',
  'Shared.Kind',
  'Closed',
  'hidden.Hidden',
  '.M1',
  'M1.M2',
  'F1Entry',
  'map',
  'group',
  'S',
];
const RULES = [
  '{}',
  '{ min: -5 tags: "a" tags: ["b", "c"] }',
  '{ inner { level: HIGH }, real: -Infinity; }',
  '{ inner { [extra]: "x" real: 1e-9 } }',
  '{ inner: < flag: t > level: 1 }',
  '{ sizes { key: "k" value: 0x10 } [opt.extra]: "\\xff" }',
  '{ any { [type.googleapis.com/opt.Rule] { min: 1 } } tags: [] }',
];
const ODD_RULES = [
  '{ min 1 }',
  '{ min: 1 min: 2 }',
  '{ real: 1 flag: true }',
  '{ nope: 1 }',
  '{ level: 3 }',
  '{ min: [1] }',
  '{ real: 0x1 }',
  '5',
];
const STANDARD_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  File: [
    'java_package = "a.b"',
    'java_multiple_files = true',
    'optimize_for = CODE_SIZE',
    'go_package = "a/b;c"',
  ],
  Message: ['deprecated = true', 'no_standard_descriptor_accessor = false'],
  Field: ['deprecated = true', 'debug_redact = true', 'packed = false', 'jstype = JS_NORMAL'],
  Enum: ['deprecated = false'],
  EnumValue: ['deprecated = true'],
  Service: ['deprecated = true'],
  Method: ['idempotency_level = IDEMPOTENT'],
};
const ODD_OPTIONS = [
  'packed = true',
  'lazy = true',
  'jstype = JS_STRING',
  'ctype = CORD',
  'allow_alias = true',
  'allow_alias = false',
  'deprecated = 1',
  'deprecated.x = true',
  'optimize_for = "SPEED"',
  'optimize_for = 1',
  'map_entry = true',
  'features.field_presence = EXPLICIT',
  'json_name = "[a]"',
  'json_name = "f1"',
  'json_name = 1',
  'default = 1',
  'nope = 1',
  '(nope) = 1',
  'uninterpreted_option = 1',
];
const TOKENS = [
  ...';{}=.,-[]()<>',
  'optional',
  'repeated',
  'required',
  'stream',
  'to',
  'max',
  '/* */',
  '//',
  '"',
  '1',
  'option',
];

export function generateProtoFile(random: SeededRandom): string {
  const text = new ProtoWriter(random).file();
  if (!random.chance(0.15)) return text;
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|'[^']*'|[\w.]+|\S/g)!;
  const inserted = random.chance(0.6) ? [random.pick(random.chance(0.7) ? TOKENS : tokens)] : [];
  tokens.splice(random.below(tokens.length), random.below(2), ...inserted);
  return tokens.join(' ');
}

class ProtoWriter {
  readonly #isProto3: boolean;
  readonly #oddChance: number;
  /** Types that have been declared, as the parts of their full names. */
  readonly #types: { path: string[]; values: string[] | null }[] = [];
  #counter = 0;

  constructor(private readonly random: SeededRandom) {
    this.#isProto3 = random.chance(0.5);
    this.#oddChance = random.pick([0, 0.005, 0.02]);
  }

  file(): string {
    const { random } = this;
    const scope = random.pick([[], ['a'], ['a', 'b'], ['x', 'y']]);
    const imports = [
      'options.proto',
      'other.proto',
      'google/protobuf/descriptor.proto',
      'google/protobuf/duration.proto',
    ];
    if (this.#isOdd()) imports.push(random.pick(['other.proto', 'absent.proto', 'hidden.proto']));
    const parts = [
      scope.length === 0 ? '' : `package ${scope.join('.')};`,
      ...imports.map((path) => `import ${random.chance(0.2) ? 'public ' : ''}"${path}";`),
      this.#statements('File'),
      ...this.#some(1, 3, () => (random.chance(0.7) ? this.#message(scope) : this.#enum(scope))),
      ...this.#some(0, 1, () => this.#extend(scope)),
      ...this.#some(0, 1, () => this.#service(scope)),
    ];
    const syntax = this.#isProto3 ? 'syntax = "proto3";' : random.pick(['', "syntax = 'proto2';"]);
    return [syntax, ...(random.chance(0.2) ? parts.reverse() : parts)].join(
      random.pick(['\n', ' /* c */ ', ' // é\n']),
    );
  }

  #isOdd(): boolean {
    return this.random.chance(this.#oddChance);
  }

  #or<T>(usual: T, odd: readonly T[]): T {
    return this.#isOdd() ? this.random.pick(odd) : usual;
  }

  #some(least: number, most: number, generate: (index: number) => string): string[] {
    return Array.from({ length: this.#or(this.random.between(least, most), [0]) }, (_, index) =>
      generate(index),
    );
  }

  #name(prefix: string): string {
    return this.#or(`${prefix}${++this.#counter}`, ODD_NAMES);
  }

  #options(target: string): string[] {
    const { random } = this;
    const options = (STANDARD_OPTIONS[target] ?? []).filter(() => random.chance(0.1));
    if (random.chance(0.05))
      options.push(`(opt.rule_${target}) = ${this.#or(random.pick(RULES), ODD_RULES)}`);
    else if (random.chance(0.06)) {
      const parts = [
        'min = -3',
        'tags = "t"',
        'tags = "u"',
        'tags = "t"',
        '(opt.extra) = "x"',
        'real = 0.00125',
        'inner.level = LOW',
        'inner.min = 2',
        'inner.tags = "t"',
        'inner.inner.flag = true',
        'inner.inner.min = 0',
        'sizes = { key: "a" value: 1 }',
        'sizes = { key: "b" }',
      ];
      options.push(...parts.filter(() => random.chance(0.5)).map((part) => `(.opt.rule_${target}).${part}`));
    }
    if (random.chance(0.03))
      options.push(...this.#some(1, 2, () => `(opt.list_${target}) = ${this.#or('7', ODD_VALUES)}`));
    if (random.chance(0.03)) options.push(`(opt.real_${target}) = ${random.pick(REALS)}`);
    if (this.#isOdd()) options.push(random.pick([...ODD_OPTIONS, ...options]));
    return options;
  }

  #statements(target: string): string {
    return this.#options(target)
      .map((option) => `option ${option};`)
      .join(' ');
  }

  #brackets(target: string, others: readonly string[] = []): string {
    const options = [...others, ...this.#options(target)];
    return options.length === 0 ? '' : ` [${options.join(', ')}]`;
  }

  /** A name that is absolute, or leaves out some of what it shares with the scope. */
  #refer(path: readonly string[], scope: readonly string[]): string {
    let shared = 0;
    while (shared < path.length - 1 && path[shared] === scope[shared]) shared++;
    const name = this.random.chance(0.2)
      ? `.${path.join('.')}`
      : path.slice(this.random.between(0, shared)).join('.');
    return this.#or(name, ODD_TYPES);
  }

  #type(scope: readonly string[]): { name: string; defaults: readonly string[] } {
    const { random } = this;
    if (random.chance(0.4) && this.#types.length > 0) {
      const { path, values } = random.pick(this.#types);
      return { name: this.#refer(path, scope), defaults: values ?? [] };
    }
    if (random.chance(0.1))
      return {
        name: random.pick(['google.protobuf.Duration', 'a.Open', '.a.b.Shared', 'a.b.Shared.Kind']),
        defaults: [],
      };
    const name = this.#or(random.pick(SCALARS), ODD_TYPES);
    if (name === 'string' || name === 'bytes')
      return { name, defaults: name === 'bytes' ? [...STRINGS, '"\\xff\\377"'] : STRINGS };
    if (name === 'float' || name === 'double') return { name, defaults: REALS };
    return {
      name,
      defaults:
        name === 'bool'
          ? ['true', 'false']
          : ['0', '2147483647', '0x7F', '010', name.startsWith('s') ? '-2147483648' : '1'],
    };
  }

  #field(scope: readonly string[], number: number, location: 'message' | 'oneof' | 'extend'): string {
    const { random } = this;
    const labels = this.#isProto3
      ? ['', '', 'optional', 'repeated']
      : ['optional', 'repeated', location === 'extend' ? 'optional' : 'required'];
    const label = this.#or(location === 'oneof' ? '' : random.pick(labels), [
      '',
      'optional',
      'required',
      'repeated',
    ]);
    const assignment = `= ${this.#or(number, ODD_NUMBERS)}`;
    if (this.#isOdd() || (!this.#isProto3 && scope.length < 5 && random.chance(0.08))) {
      const name = this.#name('G');
      return `${label} group ${name} ${assignment}${this.#brackets('Field')} { ${this.#body([...scope, name])} }`;
    }
    const name = this.#name(random.pick(['f', 'f', 'some_field_', '_f', 'camelCase']));
    const type = this.#type(scope);
    if (this.#isOdd() || (location === 'message' && random.chance(0.12))) {
      const key = this.#or(random.pick([...INTEGERS, 'bool', 'string']), ['float', 'bytes', type.name]);
      return `map<${key}, ${type.name}> ${name} ${assignment}${this.#brackets('Field')};`;
    }
    const special: string[] = [];
    if (this.#isOdd()) special.push(`default = ${random.pick(ODD_VALUES)}`);
    else if (!this.#isProto3 && label !== 'repeated' && type.defaults.length > 0 && random.chance(0.4))
      special.push(`default = ${random.pick(type.defaults)}`);
    if (location !== 'extend' && random.chance(0.1)) special.push(`json_name = "${this.#name('j')}"`);
    return `${label} ${type.name} ${name} ${assignment}${this.#brackets('Field', special)};`;
  }

  #ranges(usual: readonly string[]): string {
    return this.#or(this.random.pick(usual), [
      '0',
      '1 to 2',
      '9 to 8',
      '50, 50',
      '-3 to -1',
      '100 to max',
      '"old", "old"',
      '"a", 70',
      'old',
      '536870912',
      '2147483647',
    ]);
  }

  #body(scope: readonly string[]): string {
    const { random } = this;
    let number = 0;
    const members = this.#some(0, 4, () => {
      const roll = scope.length < 5 ? random.fraction() : 1;
      if (roll < 0.12) return this.#message(scope);
      if (roll < 0.22) return this.#enum(scope);
      if (roll < 0.26) return this.#extend(scope);
      if (roll > 0.4) return this.#field(scope, ++number, 'message');
      const fields = this.#some(1, 2, () => this.#field(scope, 40 - ++number, 'oneof'));
      return `oneof ${this.#name('o')} { ${this.#statements('Oneof')} ${fields.join(' ')} }`;
    });
    if (random.chance(0.2))
      members.push(`reserved ${this.#ranges(['50', '52, 50 to 51', '60 to 60', '"old", "older"'])};`);
    if (this.#isOdd() || (!this.#isProto3 && random.chance(0.2)))
      members.push(
        `extensions ${this.#ranges(['100 to 199', '1000 to max, 105'])}${this.#brackets('ExtensionRange')};`,
      );
    return `${this.#statements('Message')} ${members.join('\n')}`;
  }

  #message(scope: readonly string[]): string {
    const path = [...scope, this.#name('M')];
    this.#types.push({ path, values: null });
    return `message ${path.at(-1)} { ${this.#body(path)} }${this.random.chance(0.1) ? ';' : ''}`;
  }

  #enum(scope: readonly string[]): string {
    const { random } = this;
    const name = this.#name('E');
    const values = this.#some(1, 3, () => this.#or(this.#name('V'), [`${name}_A`, `${name}a`, 'A', 'a_']));
    const hasAlias = values.length === 3 && random.chance(0.3);
    const numbers = [0, random.pick([-2147483648, 7]), hasAlias ? 0 : 2];
    const members = values.map(
      (value, index) => `${value} = ${this.#or(numbers[index]!, ODD_NUMBERS)}${this.#brackets('EnumValue')};`,
    );
    if (hasAlias) members.push('option allow_alias = true;');
    if (random.chance(0.2))
      members.push(`reserved ${this.#ranges(['-5 to -1, 50', '100 to max', '"old"'])};`);
    this.#types.push({ path: [...scope, name], values });
    return `enum ${name} { ${this.#statements('Enum')} ${members.join(' ')} }`;
  }

  #extend(scope: readonly string[]): string {
    const isOption = this.#or(this.#isProto3 || this.random.chance(0.3), [false]);
    const fields = this.#some(1, 2, () =>
      this.#field(scope, (isOption ? 6000 : 10) + ++this.#counter, 'extend'),
    );
    return `extend ${this.#or(isOption ? 'google.protobuf.FieldOptions' : '.a.Open', ODD_TYPES)} { ${fields.join(' ')} }`;
  }

  #service(scope: readonly string[]): string {
    const { random } = this;
    const messages = [
      ['a', 'Open'],
      ...this.#types.filter(({ values }) => values === null).map(({ path }) => path),
    ];
    const side = (): string =>
      `(${random.pick(['', 'stream '])}${this.#or(this.#refer(random.pick(messages), scope), SCALARS)})`;
    const methods = this.#some(
      0,
      2,
      () =>
        `rpc ${this.#name('Call')} ${side()} returns ${side()} ${random.chance(0.5) ? ';' : `{ ${this.#statements('Method')} }`}`,
    );
    return `service ${this.#or('S', ODD_NAMES)} { ${this.#statements('Service')} ${methods.join(' ')} }`;
  }
}
