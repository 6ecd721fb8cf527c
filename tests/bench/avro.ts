/**
 * Avro records of 200 bytes per second of CPU time, and the CPU time until hostile input has used up `INLINE_STEPS`,
 * which calibrates the steps.
 */
import { avroFormat } from '../../src/schema/avro';
import { Writer } from '../../src/schema/avro/writer';
import { BACKGROUND_STEPS, Budget, INLINE_STEPS, payloadBudget } from '../../src/schema/budget';
import { LimitError } from '../../src/schema/errors';
import { parseJson, printJson } from '../../src/schema/json';

const large = (): Budget => new Budget(BACKGROUND_STEPS);
const parse = (schema: unknown, budget = large()) =>
  avroFormat.parse({ text: JSON.stringify(schema), references: [] }, { isNew: true, budget });
const record = (name: string, types: readonly unknown[]) => ({
  type: 'record',
  name,
  fields: types.map((type, at) => ({ name: `f${at}`, type })),
});
const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const arrayOf = (items: unknown) => ({ type: 'array', items });

function cpuMs(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { system, user } = process.cpuUsage(before);
  return (system + user) / 1000;
}

function throughput(): void {
  const item = record('Item', ['string', 'int', 'double']);
  const time = { type: 'long', logicalType: 'timestamp-millis' };
  const order = record('Order', [
    'long',
    time,
    'string',
    ['null', 'string'],
    ['null', 'int'],
    'boolean',
    arrayOf(item),
  ]);
  const items = times(5, (at) => ({ f0: `article-${at}000000000`, f1: at, f2: 12.5 }));
  const json = {
    f0: 2 ** 40,
    f1: 1.8e12,
    f2: 'customer@example.com',
    f3: 'Königstraße 1, Stuttgart',
    f4: null,
    f5: true,
    f6: items,
  };
  const codec = parse(order).codec([], large());
  const value = parseJson(JSON.stringify(json), large());
  const payload = codec.encode(value, 'readable', large());
  const cases: readonly [string, number, (budget: Budget) => unknown][] = [
    ['validate', 500_000, (budget) => codec.validate(payload, 0, payload.length, budget)],
    ['decode', 30_000, (budget) => codec.decode(payload, 'readable', budget)],
    ['encode', 30_000, (budget) => codec.encode(value, 'readable', budget)],
  ];
  for (const [name, count, work] of cases) {
    const ms = cpuMs(() => {
      for (let done = 0; done < count; done++) work(payloadBudget(payload.length));
    });
    console.log(`${name}: ${Math.round((count / ms) * 1000)} records of ${payload.length} bytes per second`);
  }
}

function hostileCases(): Record<string, (budget: Budget) => unknown> {
  const wide = record(
    'R',
    times(1500, () => ['null', 'string']),
  );
  const parsedWide = parse(
    record(
      'R',
      times(20_000, () => ['null', 'string']),
    ),
  );
  const [ints, longs] = ['int', 'long'].map((type) =>
    parse(
      times(400, (at) =>
        record(
          `n${at}.R`,
          times(20, () => type),
        ),
      ),
    ),
  );
  const [numbers, objects] = [1, { é: 'é' }].map((item) => JSON.stringify(times(20_000, () => item))) as [
    string,
    string,
  ];
  let nested: unknown = { type: 'int', text: '€'.repeat(600_000) };
  for (let level = 0; level < 98; level++) nested = record(`R${level}`, [['null', nested], 'int']);
  const parsedNested = parse(nested);
  const deep = parseJson(`${'['.repeat(390)}"${'€'.repeat(600_000)}"${',1]'.repeat(390)}`, large());
  const cases: Record<string, (budget: Budget) => unknown> = {
    'print nested JSON': (budget) => Buffer.byteLength(printJson(deep, budget)),
    'print nested types': (budget) => Buffer.byteLength(parsedNested.print('plain', budget)),
    'JSON numbers': (budget) => parseJson(numbers, budget),
    'JSON objects': (budget) => parseJson(objects, budget),
    parse: (budget) => parse(wide, budget),
    print: (budget) => parsedWide.print('normalized', budget),
    check: (budget) => ints!.checkCanRead(longs!, { budget, isStrict: true, isLenient: false }),
  };
  const decimal = { type: 'bytes', logicalType: 'decimal', precision: 999, scale: 2 };
  const items: Record<string, [unknown, (writer: Writer) => void]> = {
    nulls: [record('R', ['null', 'null']), () => {}],
    floats: ['float', (writer) => writer.float(1 / 3)],
    longs: ['long', (writer) => writer.long(2n ** 62n)],
    dates: [{ type: 'int', logicalType: 'date' }, (writer) => writer.int(5)],
    decimals: [decimal, (writer) => writer.bytes(Buffer.alloc(400, 7))],
    escapes: ['bytes', (writer) => writer.bytes(Buffer.alloc(40, 0x1f))],
    unions: [['null', 'boolean'], (writer) => writer.fixed(Buffer.of(2, 1))],
  };
  for (const [name, [type, write]] of Object.entries(items)) {
    const [codec, writer, count] = [
      parse(arrayOf(type)).codec([], large()),
      new Writer(),
      name === 'decimals' ? 2000 : 30_000,
    ];
    writer.int(count);
    for (let at = 0; at < count; at++) write(writer);
    writer.int(0);
    const payload = writer.finish();
    const value = parseJson(codec.decode(payload, 'readable', large()), large());
    cases[`validate ${name}`] = (budget) => codec.validate(payload, 0, payload.length, budget);
    cases[`decode ${name}`] = (budget) => codec.decode(payload, 'readable', budget);
    cases[`encode ${name}`] = (budget) => codec.encode(value, 'readable', budget);
  }
  return cases;
}

throughput();
for (const [name, work] of Object.entries(hostileCases())) {
  const budgets = times(9, () => new Budget(INLINE_STEPS));
  const runs = budgets.map((budget) =>
    cpuMs(() => {
      try {
        work(budget);
      } catch (error) {
        if (!(error instanceof LimitError)) throw error;
      }
    }),
  );
  const steps = INLINE_STEPS - Math.max(0, budgets[0]!.remaining);
  console.log(`${name}: ${runs.sort((left, right) => left - right)[4]!.toFixed(1)} ms for ${steps} steps`);
}
