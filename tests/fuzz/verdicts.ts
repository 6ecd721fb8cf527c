/**
 * Request frames with a known verdict of Apache Kafka: frames that the oracle refuses, and mutated ones that
 * `Verdicts.java` has judged. To add more:
 *
 *     npm run fuzz -- --count 500000 --seed 5 --write frames.txt
 *     java -cp kafka-clients.jar:slf4j-api.jar tests/fuzz/Verdicts.java frames.txt > verdicts.txt
 *     npm run fuzz -- --count 0 --verdicts verdicts.txt
 */
import { readFileSync } from 'node:fs';
import { apiByKey, peekApi } from '../../protocol';
import type { VectorSet } from '../oracle/vectors';
import { readLines } from '../protocol/support/oracle';

export interface Checked {
  readonly name: string;
  readonly bytes: Buffer;
  readonly isTaken: boolean;
}

const SAMPLE = 'tests/fuzz/testdata/verdicts.txt';

const hasSchema = (bytes: Buffer): boolean => apiByKey(peekApi(bytes).apiKey) !== undefined;

export function checkedFrames(set: VectorSet, file: string = SAMPLE): Checked[] {
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
  return [
    ...readLines(set, 'refusals.jsonl').map((line) => ({
      name: `${line.api} v${line.version} ${line.case}`,
      bytes: Buffer.from(line.hex, 'hex'),
      isTaken: line.parsed,
    })),
    ...lines.map((line, i) => ({
      name: `${file}:${i + 1}`,
      bytes: Buffer.from(line.slice(2), 'hex'),
      isTaken: line.startsWith('T'),
    })),
  ].filter(({ bytes }) => hasSchema(bytes));
}

/** Requests about ACLs. Apache Kafka checks enumerated values while parsing; here the handlers do that. */
const ACL_KEYS: readonly number[] = [29, 30, 31];
const API_VERSIONS_KEY = 18;

/**
 * Intended differences. Besides ACLs: the versions that Kafka 4 has removed are served, ApiVersions of an unknown
 * version is answered whatever follows the correlation id, and the tags of a header have a limit.
 *
 * @param refusal  null: accepted here.
 */
export function isKnownDifference({ bytes, isTaken }: Checked, refusal: string | null): boolean {
  if (isTaken) return refusal?.includes('more than 100 tags') === true;
  const { apiKey, apiVersion } = peekApi(bytes);
  const { current, request } = apiByKey(apiKey)!;
  if (ACL_KEYS.includes(apiKey) || (apiVersion >= 0 && apiVersion < current[0])) return true;
  const [first, last] = request.versions;
  return apiKey === API_VERSIONS_KEY && (apiVersion < first || apiVersion > last);
}
