import { join } from 'node:path';
import { run, runOk } from '../process';
import { cacheFolder, type Suite, sourceFolder } from '../suite';
import { allowedTests } from './allowed';

/** The module whose go.mod pins franz-go: its tests have the same version as the suite `franz-go`. */
const module = () => sourceFolder('franz-go');
const program = () => join(cacheFolder('kgo'), 'kgo.test');
const goEnvironment = { GOFLAGS: '-mod=mod', GOTOOLCHAIN: 'local' };

/** franz-go's own tests of its client, from its module; tests.allow lists the selected ones. */
export const kgoSuite = suite('kgo', 'tests.allow', () => ({}));

export const kgoScramSuite: Suite = {
  ...suite('kgo-scram', 'scram.allow', (bootstrap) => ({
    KGO_TEST_SCRAM: 'alice:secret',
    KGO_TEST_SCRAM_SEEDS: bootstrap,
  })),
  broker: [
    'listeners=SASL_PLAINTEXT://127.0.0.1:9092',
    'sasl.enabled.mechanisms=SCRAM-SHA-256',
    'initial.scram.users=SCRAM-SHA-256=[name=alice,password=secret]',
  ].flatMap((setting) => ['--override', setting]),
};

function suite(name: string, list: string, env: (bootstrap: string) => Record<string, string>): Suite {
  return {
    name,
    programs: ['go'],
    timeoutMs: 400_000,
    prepare: async () => {
      const build = ['test', '-c', '-o', program(), 'github.com/twmb/franz-go/pkg/kgo'];
      await runOk('go', build, { cwd: module(), env: goEnvironment, timeoutMs: 400_000 });
    },
    run: async ({ bootstrap, report }) => {
      const allowed = allowedTests('kgo', list);
      const pattern = `^(${allowed.join('|')})$`;
      const { stdout, stderr } = await run(
        program(),
        ['-test.v', '-test.timeout=380s', '-test.run', pattern],
        {
          cwd: cacheFolder('kgo'),
          timeoutMs: 390_000,
          env: {
            KGO_SEEDS: bootstrap,
            KGO_TEST_RF: '1',
            KGO_TEST_RECORDS: '50000',
            KGO_LOG_LEVEL: 'none',
            ...env(bootstrap),
          },
        },
      );
      const results = new Map<string, string>();
      for (const [, result = '', name = ''] of stdout.matchAll(/--- (PASS|FAIL|SKIP): (\S+) \(/g)) {
        results.set(name, result);
        // The upstream test called t.Skip. It checked nothing, so it must not count as passed.
        if (result === 'SKIP') report.skip(name, 'it skipped itself');
        else if (result === 'PASS') report.pass(name);
        else report.fail(name, failureOf(name, stdout));
      }
      for (const name of allowed) {
        if (!results.has(name))
          report.fail(name, `did not run to its end\n${stdout.slice(-2_000)}\n${stderr}`);
      }
    },
  };
}

/** With -test.v, the messages of a test follow the lines that begin with === and name it. */
function failureOf(name: string, output: string): string {
  return output
    .split(/^(?==== |\s*--- )/m)
    .filter((section) => /^=== \w+ +(\S+)/.exec(section)?.[1] === name)
    .map((section) => section.slice(section.indexOf('\n') + 1))
    .join('');
}
