/** Batches and validation results from Apache Kafka's own classes: the sample in `testdata`, or the complete set. */
import { readFileSync } from 'node:fs';
import { readOracle } from '../../oracle/vectors';

function parseLines<T>(text: string): T[] {
  return text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as T);
}

export const oracleLines = <T>(name: string): T[] => parseLines<T>(readOracle(name));
export const sampleLines = <T>(name: string): T[] =>
  parseLines<T>(readFileSync(`tests/protocol/batch/testdata/${name}`, 'utf8'));

/** A line of the sample. `bare` turns a line of the oracle into one. */
export interface CheckResult {
  case: string;
  apiVersion?: number;
  topicConfig?: Record<string, string>;
  code: number;
  recordErrors?: number[];
  lastOffset?: number;
  logAppendTime?: number;
  stored?: string;
  hex: string;
}

interface OracleOutcome {
  ok: boolean;
  code?: number;
  recordErrors?: { batchIndex: number }[];
  lastOffset?: number;
  logAppendTime?: number;
  storedHex?: string;
}

export interface OracleLine {
  case: string;
  topicConfig?: Record<string, string>;
  hex?: string;
  verdicts: { produceRequest: OracleOutcome; leaderAppend?: OracleOutcome };
}

export function bare(line: OracleLine): CheckResult {
  const { produceRequest, leaderAppend } = line.verdicts;
  const outcome = produceRequest.ok && leaderAppend !== undefined ? leaderAppend : produceRequest;
  const version = /-in-produce-v(\d+)$/.exec(line.case)?.[1];
  return {
    case: line.case,
    ...(version === undefined ? {} : { apiVersion: Number(version) }),
    code: outcome.ok ? 0 : outcome.code!,
    ...(line.topicConfig === undefined ? {} : { topicConfig: line.topicConfig }),
    ...(outcome.recordErrors === undefined
      ? {}
      : { recordErrors: outcome.recordErrors.map((error) => error.batchIndex) }),
    ...(outcome.storedHex === undefined
      ? {}
      : {
          stored: outcome.storedHex,
          lastOffset: outcome.lastOffset!,
          logAppendTime: outcome.logAppendTime!,
        }),
    hex: line.hex!,
  };
}
