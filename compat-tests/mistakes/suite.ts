/**
 * Everyday mistakes, made side by side by real clients on two brokers. For each, `pyralog explain` must name the client,
 * the cause and the fix. TOPICS=NAME,NAME runs only the cases with these topics, and EXPLANATIONS=FOLDER saves what the
 * command has printed.
 */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clientProblems } from '../../src/client/status/client-problems';
import { problemLines, withConnection } from '../../src/client/status/problem-lines';
import { type Problem, problemHeading } from '../../src/telemetry/problem';
import { waitUntil } from '../../tests/support/wait';
import { buildCode } from '../build-code';
import { runOk } from '../process';
import type { Report } from '../report';
import type { Suite } from '../suite';
import type { Mistake } from './case';
import { connectionMistakes, WRONG_PASSWORD } from './connection-cases';
import { consumerMistakes } from './consumer-cases';
import { producerMistakes } from './producer-cases';
import { installLibraries, Programs } from './programs';
import { type Broker, PASSWORD, Stage, startDefaultBroker, startStrictBroker } from './stage';

const MISTAKES = [...producerMistakes, ...consumerMistakes, ...connectionMistakes];
const NOTICED_WITHIN_MS = 240_000;

const suiteOf = (name: string, mistakes: readonly Mistake[]): Suite => ({
  name,
  programs: ['go', 'java', 'mvn', 'python3'],
  broker: null,
  ignoresProblems: 'its programs make mistakes, and it checks their problems itself',
  timeoutMs: 600_000,
  prepare: () => buildCode().then(installLibraries),
  run: ({ report }) =>
    run(
      mistakes.filter(({ topic }) => process.env.TOPICS?.split(',').includes(topic) ?? true),
      report,
    ),
});

export const mistakesSuite = suiteOf('mistakes', MISTAKES);
export const quickMistakesSuite = suiteOf(
  'quick-mistakes',
  MISTAKES.filter(({ isSlow }) => !isSlow),
);

async function run(mistakes: readonly Mistake[], report: Report): Promise<void> {
  const [plain, strict] = await Promise.all([startDefaultBroker(), startStrictBroker()]);
  const programs = new Programs();
  try {
    await Promise.all(
      mistakes.map((mistake) => {
        const { library, listener, name, topic } = mistake;
        const broker = listener === undefined ? plain : strict;
        const stage = new Stage(topic, broker, broker.addressOf(listener ?? 'MAIN'), library, programs);
        const title = library === null ? name : `${library}: ${name}`;
        return report.case(title, () => check(mistake, stage, programs), 500_000);
      }),
    );
    await report.case('no password is shown', async () => {
      const printed = await explain(strict, '--json');
      assert.ok(!printed.includes(PASSWORD) && !printed.includes(WRONG_PASSWORD), printed);
    });
  } finally {
    await programs.stop();
    for (const failure of await Promise.all([plain.stop(), strict.stop()]))
      if (failure !== null) report.fail('the broker stops in order', failure);
  }
}

const explain = ({ bootstrap }: Broker, ...args: readonly string[]): Promise<string> =>
  runOk(process.execPath, ['dist/pyralog.js', 'explain', '-b', bootstrap, '--timeout', '60000', ...args]);

async function check(mistake: Mistake, stage: Stage, programs: Programs): Promise<void> {
  const { cause, fix, isAnonymous, listener } = mistake;
  const { broker, clientId } = stage;
  await mistake.make(stage);
  // A command costs far more than a request, so it runs only once the broker has noticed the mistake.
  let listed: readonly Problem[] = [];
  const findProblem = async (): Promise<Problem | undefined> => {
    const { notes, problems } = await clientProblems(broker.cluster, isAnonymous ? {} : { clientId });
    const own = [...problems, ...notes].filter(({ subject }) => !isAnonymous || subject.name === listener);
    if (own.length > 0) listed = own;
    return own
      .filter((one) => (mistake.isNote ? notes : problems).includes(one))
      .find((one) => cause.test(`${problemHeading(one)} ${one.cause}`) && fix.test(one.remedy));
  };
  const state = (): string => ['', ...problemLines(listed), ...programs.errorsAbout(clientId)].join('\n');
  const problem = await waitUntil(`the cause ${cause} and the fix ${fix}`, findProblem, {
    timeoutMs: NOTICED_WITHIN_MS,
    intervalMs: 1_000,
    state,
  });
  const printed = isAnonymous
    ? paragraphsAbout(`listener ${listener}`, await explain(broker))
    : await explain(broker, '--client', clientId);
  save(mistake, printed);
  assert.ok(printed.includes(isAnonymous ? '127.0.0.1' : clientId), printed);
  assert.match(printed.replaceAll('\n', ''), cause);
  assert.ok(printed.includes(withConnection(problem, ['-b', broker.bootstrap]).remedy), printed);
}

const paragraphsAbout = (subject: string, printed: string): string =>
  printed
    .split('\n\n')
    .filter((paragraph) => paragraph.includes(subject))
    .join('\n\n');

function save({ library, name, topic }: Mistake, printed: string): void {
  const folder = process.env.EXPLANATIONS;
  if (folder === undefined) return;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${topic}.txt`), `${library ?? 'no library'}: ${name}\n${printed}`);
}
