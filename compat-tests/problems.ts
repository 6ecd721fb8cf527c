/** The last case of a suite whose programs are correct: its brokers have reported no problem. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { recordBrokerLogs } from '../tests/support/broker-process';
import { ProblemWatch } from '../tests/support/problem-watch';
import type { Report } from './report';

/** By code: how the suite provokes that problem on purpose. */
export type ExpectedProblems = Readonly<Record<string, string>>;

/** As JSON, on a terminal, or as an embedded broker writes it to standard error. */
const BROKER_LINE = /"level":|\] INFO: |pyralog info: /;
const PROBLEM_FIELD = /(?:"problem":|^ +problem: )"([^"]+)"/m;

/**
 * Only what a client sends, or a setting, decides these. A slow machine can make others true: it stalls consumers, ends
 * sessions and transactions, and repeats requests. So the others fail only the steps outside the gate.
 */
const INDEPENDENT_OF_SPEED =
  /^(?:corrupt-message|schema-rejected|request-too-large|invalid-(?:config|group-id|record|required-acks|topic-exception|\w+-timeout)|unsupported-.*|sasl-(?:required|authentication-failed)|tls-required|\w+-not-expected)$/;

const isInGate = (): boolean => process.env.STEP_LIST === 'gate';

let otherLogs: (() => string)[] = [];

/** Adds the log of brokers that are not a `BrokerProcess` to the current recording. It is read when the suite has ended. */
export const includeLog = (read: () => string): void => void otherLogs.push(read);

/**
 * Records the logs of the brokers that start from now on. The returned function ends that, and adds the last case.
 * Its `bootstrap` is a broker that still runs and needs no login, whose list of problems is checked too.
 */
export function recordProblems(): (
  report: Report,
  expected?: ExpectedProblems,
  bootstrap?: string,
) => Promise<void> {
  const endRecording = recordBrokerLogs();
  otherLogs = [];
  return (report, expected = {}, bootstrap = undefined) => {
    const codes = Object.keys(expected);
    const exceptions = codes.length === 0 ? '' : ` except ${codes.join(', ')}`;
    return report.case(`no problem was reported${exceptions}`, async () => {
      checkLog([endRecording(), ...otherLogs.map((read) => read())].join('\n'), codes);
      if (bootstrap === undefined || isInGate()) return;
      const watch = new ProblemWatch(bootstrap);
      await watch.expectNone(({ code }) => codes.includes(code)).finally(() => watch.stop());
    });
  };
}

function checkLog(log: string, expected: readonly string[]): void {
  if (!BROKER_LINE.test(log)) throw new Error('the log has no line of a broker');
  const failure = /A problem of a client could not be recorded.*/.exec(log);
  if (failure !== null) throw new Error(failure[0]);
  const alarms = new Map<string, string[]>();
  // On a terminal, the fields follow in indented lines.
  for (const entry of log.split(/\n(?! )/)) {
    const code = PROBLEM_FIELD.exec(entry)?.[1];
    if (code === undefined || expected.includes(code)) continue;
    if (isInGate() && !INDEPENDENT_OF_SPEED.test(code)) console.log(`  warning: ${entry}`);
    else alarms.set(code, [...(alarms.get(code) ?? []), entry].slice(0, 2));
  }
  if (alarms.size > 0)
    throw new Error(
      [`false alarms: ${[...alarms.keys()].join(', ')}`, ...[...alarms.values()].flat()].join('\n'),
    );
}

/** The test kits delete the logs of their brokers. With the returned variables, they run this checkout's build, and are recorded. */
export function recordKitLogs(folder: string): Record<string, string> {
  const [program, file] = [join(folder, 'recorded-pyralog'), join(folder, 'recorded-pyralog.log')];
  // The Go example passes `--log-level warn`, with which a healthy broker would leave no line.
  const script = `exec "${process.execPath}" "${resolve('dist/pyralog.js')}" "\${@/#warn/info}" 2> >(tee -a "${file}" >&2)`;
  writeFileSync(program, `#!/usr/bin/env bash\n${script}\n`, { mode: 0o755 });
  includeLog(() => (existsSync(file) ? readFileSync(file, 'utf8') : ''));
  return { PYRALOG_EXECUTABLE: program, PYRALOG_LOG_LEVEL: 'info' };
}
