/**
 * Builds the Java kit, and installs it as docs/start/java-tests.md says into new projects outside the checkout, without
 * Node on the PATH. They run the page's examples and the tests beside this file. `--only` names some of the parts.
 */
import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { FAST_JVM, fetchLibraries, GROUP_FOLDER, PLATFORM } from '../../src/testkits/java/build';
import { version } from '../../src/version';
import { readOptions } from '../../tests/support/options';
import { writeExamples } from '../examples';
import { junitResults } from '../junit-results';
import { recordKitLogs } from '../problems';
import { run, runOk } from '../process';
import type { Report } from '../report';
import { runSuites } from '../runner';
import { cacheFolder, type Suite, sourceFolder } from '../suite';
import { gradleOptions, gradleProgram } from './gradle';
import { unpackKit } from './kit';

const NAME = 'testkit-java';
const PAGE = 'docs/start/java-tests.md';
const [BOOT_3, BOOT_4] = ['3.5.16', '4.2.1'];
const BOOT_TOO_OLD = '3.0.13';
/** What the scripts of Maven and Gradle call. */
const PROGRAMS = 'java mvn sh bash basename cat dirname expr ls readlink sed tee tr uname which xargs'.split(
  ' ',
);

const work = mkdtempSync(join(tmpdir(), 'pyralog-java-'));
process.once('exit', () => rmSync(work, { recursive: true, force: true }));
const localRepository = join(cacheFolder(NAME), 'maven');
const env = {
  PATH: join(work, 'bin'),
  PYRALOG_NODE: '',
  PYRALOG_EXECUTABLE: '',
  PYRALOG_CACHE: join(work, 'cache'),
  JAVA_TOOL_OPTIONS: FAST_JVM.join(' '),
  TEST_NODE: process.execPath,
};

type Variables = Readonly<Record<string, string>>;

function linkPrograms(): void {
  mkdirSync(env.PATH);
  for (const name of PROGRAMS) {
    const paths = process.env.PATH!.split(delimiter).map((folder) => join(folder, name));
    const found = paths.find((path) => existsSync(path));
    if (found !== undefined) symlinkSync(found, join(env.PATH, name));
  }
}

const example = (name: string): string => readFileSync(join(work, 'examples', name), 'utf8');

/** @param sources  Folders beside this file, and the page's examples. */
function newProject(name: string, sources: readonly string[]): string {
  const project = join(work, name);
  const tests = join(project, 'src', 'test', 'java');
  for (const source of sources) {
    if (source.endsWith('.java')) cpSync(join(work, 'examples', source), join(tests, 'shop', source));
    else cpSync(join(sourceFolder(NAME), source), tests, { recursive: true });
  }
  return project;
}

function writePom(project: string, boot: string, artifact: string): void {
  const starter = (name: string): string => `org.springframework.boot:spring-boot-starter${name}`;
  const libraries = {
    'pyralog-junit': [
      'org.junit.jupiter:junit-jupiter',
      'org.junit.platform:junit-platform-launcher',
      'org.apache.kafka:kafka-clients',
    ],
    3: [starter(''), 'org.springframework.kafka:spring-kafka', starter('-test')],
    4: [starter('-kafka'), starter('-test')],
  }[artifact === 'pyralog-junit' ? artifact : boot[0]!]!.map((id) => {
    const [group, name] = id.split(':');
    return `<dependency><groupId>${group}</groupId><artifactId>${name}</artifactId></dependency>`;
  });
  const fromPage = example('pom.xml')
    .replace('>pyralog-spring<', `>${artifact}<`)
    .replace('<dependencies>', `<dependencies>${libraries.join('\n')}`);
  const parent = `<groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>${boot}</version><relativePath/>`;
  const properties = '<properties><java.version>25</java.version></properties>';
  writeFileSync(
    join(project, 'pom.xml'),
    `<project><modelVersion>4.0.0</modelVersion><parent>${parent}</parent><artifactId>shop</artifactId>${properties}\n${fromPage}</project>\n`,
  );
}

const MAVEN_TEST = ['-B', '-q', '--strict-checksums', `-Dmaven.repo.local=${localRepository}`, 'test'];

async function maven(
  report: Report,
  project: string,
  boot: string,
  artifact: string,
  variables: Variables = env,
): Promise<void> {
  writePom(project, boot, artifact);
  await runTests(report, project, 'mvn', MAVEN_TEST, 'target/surefire-reports', variables);
}

async function checkOldBoot(): Promise<void> {
  const cwd = newProject('old', ['old']);
  writePom(cwd, BOOT_TOO_OLD, 'pyralog-spring-dropin');
  const failure = async (): Promise<string> => {
    const { code, stdout } = await run('mvn', MAVEN_TEST, { cwd, env, timeoutMs: 300_000 });
    assert.equal(code, 1, stdout);
    return stdout;
  };
  assert.match(await failure(), /dropin needs .*Spring Boot 3\.3.* this project has 3\.0\./);
  const test = join(cwd, 'src/test/java/kit/OldBootTest.java');
  writeFileSync(
    test,
    readFileSync(test, 'utf8').replace('@EmbeddedKafka', '@pyralog.spring.EmbeddedPyralog'),
  );
  assert.match(await failure(), /@EmbeddedPyralog needs .*Spring Boot 3\.2.* this project has 3\.0\./);
}

async function gradle(report: Report): Promise<void> {
  const program = await gradleProgram();
  const project = newProject('gradle', ['ShopTest.java']);
  writeFileSync(join(project, 'settings.gradle.kts'), '');
  const script = [
    'plugins { java }',
    example('build.gradle.kts').replace('linux-x64', PLATFORM),
    'dependencies {',
    `  implementation(platform("org.springframework.boot:spring-boot-dependencies:${BOOT_4}"))`,
    '  implementation("org.springframework.boot:spring-boot-starter-kafka")',
    '  testImplementation("org.springframework.boot:spring-boot-starter-test")',
    '}',
    'tasks.test { useJUnitPlatform() }',
  ];
  writeFileSync(join(project, 'build.gradle.kts'), script.join('\n'));
  const args = [...gradleOptions(), '-q', 'test'];
  await runTests(report, project, program, args, 'build/test-results/test');
}

/** @param results  The folder in which the tool leaves JUnit's XML reports. */
async function runTests(
  report: Report,
  cwd: string,
  tool: string,
  args: readonly string[],
  results: string,
  variables: Variables = env,
): Promise<void> {
  const label = cwd.slice(work.length + 1);
  const { code, stdout, stderr } = await run(tool, args, { cwd, env: variables, timeoutMs: 600_000 });
  const cases = junitResults(join(cwd, results));
  for (const { method, owner, problem } of cases) {
    if (problem === null) report.pass(`${label}: ${owner}.${method}`);
    else report.fail(`${label}: ${owner}.${method}`, problem);
  }
  if (code === 0 && cases.length > 0) return;
  console.log(stdout.slice(-4_000), stderr.slice(-4_000));
  report.fail(`${label}: ${tool}`, `exit code ${code} after ${cases.length} tests`);
}

const SPRING_TESTS = ['ShopTest.java', 'spring'];

const parts: Readonly<Record<string, (report: Report) => Promise<void>>> = {
  checkstyle: (report) =>
    report.case('Checkstyle', async () => {
      const classPath = fetchLibraries(join(sourceFolder(NAME), 'checkstyle', 'pom.xml')).join(delimiter);
      const sources = ['src/testkits/java', sourceFolder(NAME), join(work, 'examples')];
      const main = ['com.puppycrawl.tools.checkstyle.Main', '-c', 'src/testkits/java/checkstyle.xml'];
      await runOk('java', [...FAST_JVM, '-cp', classPath, ...main, ...sources]);
    }),
  junit: (report) =>
    maven(
      report,
      newProject('junit', ['OrdersTest.java', 'ClusterTest.java', 'junit']),
      BOOT_4,
      'pyralog-junit',
    ),
  boot4: (report) => maven(report, newProject('boot4', SPRING_TESTS), BOOT_4, 'pyralog-spring'),
  boot3: (report) =>
    maven(report, newProject('boot3', [...SPRING_TESTS, 'dropin']), BOOT_3, 'pyralog-spring-dropin'),
  dropin: (report) => maven(report, newProject('dropin', ['dropin']), BOOT_4, 'pyralog-spring-dropin'),
  // The other parts make mistakes on purpose, or need the packaged program, whose logs the kit deletes.
  examples: (report) =>
    maven(report, newProject('recorded', ['ShopTest.java']), BOOT_4, 'pyralog-spring', {
      ...env,
      ...recordKitLogs(work),
    }),
  old: (report) => report.case('an unsupported release of Spring Boot is named', checkOldBoot, 600_000),
  gradle,
};

const { only } = readOptions({ only: 'text', 'no-build': 'flag' });
const chosen = only?.split(',') ?? Object.keys(parts);

const suite: Suite = {
  name: NAME,
  programs: ['java', 'javac', 'jar', 'mvn', ...(chosen.includes('gradle') ? ['micromamba'] : [])],
  timeoutMs: 1_800_000,
  broker: null,
  ...(!chosen.includes('examples') && { ignoresProblems: 'only the part `examples` keeps logs' }),
  prepare: async () => {
    for (const name of chosen)
      assert(Object.hasOwn(parts, name), `--only ${name}: the parts are ${Object.keys(parts).join(', ')}`);
    await unpackKit(work);
    // Maven would keep the jars of an earlier build with the same version.
    rmSync(join(localRepository, GROUP_FOLDER), { recursive: true, force: true });
    linkPrograms();
    mkdirSync(join(work, 'examples'));
    for (const language of ['xml', 'kotlin', 'java']) writeExamples(PAGE, language, join(work, 'examples'));
    writeExamples('docs/guides/junit.md', 'java', join(work, 'examples'));
    for (const name of ['pom.xml', 'build.gradle.kts'])
      assert(example(name).includes(version), `${PAGE}: ${name} must install version ${version}`);
  },
  run: async ({ report }) => {
    for (const name of chosen) await parts[name]!(report);
  },
};

runSuites([suite], []);
