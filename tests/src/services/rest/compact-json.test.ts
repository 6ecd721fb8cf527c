import { Budget } from '../../../../src/schema/budget';
import { isJsonObject, type JsonValue, printJson } from '../../../../src/schema/json';
import { readPlainRecord } from '../../../../src/services/rest/compact-json';
import { CompactJson, parseBody } from '../../../../src/services/rest/fields';
import { encode } from '../../../../src/services/rest/formats';
import { SeededRandom } from '../../../sim/random';
import { randomRecord } from './random-records';

const noThread = () => Promise.reject(new Error('a small value needs no thread'));

/** The payload or the error in each format without a schema. */
async function resultsOf(data: JsonValue | CompactJson): Promise<string> {
  const results = (['json', 'string', 'binary'] as const).map(async (format) => {
    const datum = { format, schema: null, data, sizeBytes: 0, path: 'data' };
    return (await encode(datum, 't', noThread))!.toString('hex');
  });
  return `${await Promise.all(results.map((result) => result.catch(String)))}`;
}

/** Returns both trees as text, with the results of the data that `plain` has left unparsed. */
async function textsOf(plain: JsonValue | CompactJson, parsed: JsonValue): Promise<[string, string]> {
  if (plain instanceof CompactJson) return [await resultsOf(plain), await resultsOf(parsed)];
  const print = (value: JsonValue): string => printJson(value, new Budget(1e9));
  if (!isJsonObject(plain) || !isJsonObject(parsed)) return [print(plain), print(parsed)];
  const texts: [string, string] = [`${[...plain.keys()]}`, `${[...parsed.keys()]}`];
  for (const [name, value] of plain) {
    const [ours, theirs] = await textsOf(value, parsed.get(name) ?? null);
    texts[0] += ` ${ours}`;
    texts[1] += ` ${theirs}`;
  }
  return texts;
}

test.each([2, 3] as const)(
  'a record of v%i that is read without the parser is what the parser reads',
  async (version) => {
    const random = new SeededRandom(version);
    let plainCount = 0;
    for (let count = 0; count < 4_000; count++) {
      const json = randomRecord(random, version);
      const plain = readPlainRecord(json, version === 2 ? 'data' : 'typed');
      if (plain === null) continue;
      plainCount++;
      const [ours, theirs] = await textsOf(plain, parseBody(json));
      expect(`${json}: ${ours}`).toBe(`${json}: ${theirs}`);
    }
    expect(plainCount).toBeGreaterThan(2_000);
  },
  60_000,
);
