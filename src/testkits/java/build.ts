/**
 * Builds the jars with JDK 25, and packs them as a Maven repository into one zip file for this platform.
 * Maven only fetches the libraries to compile against.
 */
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { type KitInputs, run } from '../programs';
import { PROJECT } from '../project';
import { pomsOf } from './poms';

const SOURCES = resolve('src/testkits/java');
/** Each is compiled against those before it. */
const MODULES: readonly string[] = ['junit', 'spring', 'spring-dropin'];
export const PLATFORM = `${process.platform}-${process.arch}`;
export const FAST_JVM: readonly string[] = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
/** Where a Maven repository has the artifacts. */
export const GROUP_FOLDER = PROJECT.mavenGroup.replaceAll('.', '/');

export const archiveName = (version: string): string => `pyralog-maven-${version}-${PLATFORM}.zip`;

export function buildJava({ executable, payloadDirectory, outDirectory, version }: KitInputs): void {
  const libraries = fetchLibraries(join(SOURCES, 'pom.xml'));
  const work = mkdtempSync(join(tmpdir(), 'pyralog-java-'));
  const repository = join(work, 'archive', 'pyralog-maven');
  const artifact = (name: string, ending: string): string => {
    const folder = join(repository, GROUP_FOLDER, name, version);
    mkdirSync(folder, { recursive: true });
    return join(folder, `${name}-${version}${ending}`);
  };
  try {
    const classPath = [...libraries];
    for (const module of MODULES) {
      const [name, sources, classes] = [`pyralog-${module}`, join(SOURCES, module), join(work, module)];
      compile(sources, classes, classPath);
      pack(classes, artifact(name, '.jar'));
      pack(sources, artifact(name, '-sources.jar'));
      pack(writeJavadoc(sources, `${classes}-javadoc`, classPath), artifact(name, '-javadoc.jar'));
      classPath.push(classes);
    }
    pack(stageProgram(payloadDirectory, 'portable', work), artifact('pyralog-portable', '.jar'));
    for (const kind of ['sources', 'javadoc'])
      pack(stagePlaceholder(work), artifact('pyralog-portable', `-${kind}.jar`));
    pack(
      stageProgram(dirname(executable), PLATFORM, work),
      artifact('pyralog-executable', `-${PLATFORM}.jar`),
    );
    const [, springKafkaVersion] = /spring-kafka-test-([\d.]+)\.jar/.exec(libraries.join())!;
    for (const [name, pom] of Object.entries(pomsOf(PROJECT, version, springKafkaVersion!)))
      writeFileSync(artifact(name, '.pom'), pom);
    for (const file of filesOf(repository).map((path) => join(repository, path)))
      for (const algorithm of ['md5', 'sha1'])
        writeFileSync(`${file}.${algorithm}`, createHash(algorithm).update(readFileSync(file)).digest('hex'));
    pack(dirname(repository), join(outDirectory, archiveName(version)), '--no-manifest', '--no-compress');
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Returns the paths of the jars that a POM names. Maven runs once for each version of the POM. */
export function fetchLibraries(pom: string): readonly string[] {
  const hash = createHash('sha256').update(readFileSync(pom)).digest('hex');
  const list = resolve('node_modules', '.cache', 'pyralog', `class-path-${hash.slice(0, 16)}.txt`);
  const read = (): readonly string[] => readFileSync(list, 'utf8').split(delimiter);
  if (existsSync(list) && read().every(existsSync)) return read();
  const goals = ['validate', 'dependency:build-classpath'];
  const args = ['-q', '-B', '-f', pom, ...goals, `-Dmdep.outputFile=${list}`];
  const env = { MAVEN_OPTS: `${FAST_JVM.join(' ')} ${process.env.MAVEN_OPTS ?? ''}` };
  // On Windows, Maven is a batch file.
  if (process.platform === 'win32') run('cmd.exe', ['/d', '/c', 'mvn', ...args], '.', env);
  else run('mvn', args, '.', env);
  return read();
}

const isJava = (path: string): boolean => path.endsWith('.java');

const javaFilesOf = (folder: string): readonly string[] =>
  filesOf(folder).flatMap((path) => (isJava(path) ? join(folder, path) : []));

/** Compiles the Java files of a folder, and copies its other files. Any warning is an error. */
export function compile(
  sources: string,
  classes: string,
  classPath: readonly string[],
  flags: readonly string[] = [],
): void {
  run('javac', [
    ...FAST_JVM.map((flag) => `-J${flag}`),
    '--release',
    '25',
    '-g',
    '-parameters',
    // The manifests of libraries may name jars that do not exist, which "path" reports.
    '-Xlint:all,-path',
    '-Xdoclint:all,-missing',
    '-Werror',
    ...flags,
    '-cp',
    classPath.join(delimiter),
    '-d',
    classes,
    ...javaFilesOf(sources),
  ]);
  for (const path of filesOf(sources)) if (!isJava(path)) cpSync(join(sources, path), join(classes, path));
  cpSync('LICENSE', join(classes, 'META-INF', 'LICENSE'));
}

/** Returns `folder`. The compiler has already checked the comments. */
function writeJavadoc(sources: string, folder: string, classPath: readonly string[]): string {
  const flags = ['-Xdoclint:none', '-noindex', '-notimestamp'];
  const paths = ['-cp', classPath.join(delimiter), '-d', folder, ...javaFilesOf(sources)];
  run('javadoc', [...FAST_JVM.map((flag) => `-J${flag}`), ...flags, ...paths]);
  return folder;
}

/** Maven Central requires sources and Javadoc beside every main jar, and accepts a README in their place. */
function stagePlaceholder(work: string): string {
  const folder = join(work, 'placeholder');
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    join(folder, 'README.md'),
    "This artifact has no Java code. It is built from the TypeScript in Pyralog's repository.\n",
  );
  return folder;
}

/** Returns a folder with the program and its index, in the layout that Program.java reads. */
function stageProgram(directory: string, name: string, work: string): string {
  const folder = join(work, name, 'META-INF', 'pyralog', name);
  cpSync(directory, folder, { recursive: true });
  const files = filesOf(folder);
  const hash = createHash('sha256');
  for (const path of files) hash.update(`${path}\0`).update(readFileSync(join(folder, path)));
  writeFileSync(join(folder, 'index'), [hash.digest('hex').slice(0, 20), ...files].join('\n'));
  return join(work, name);
}

function pack(folder: string, file: string, ...flags: readonly string[]): void {
  run('jar', ['--create', ...flags, '--file', file, '-C', folder, '.']);
}

/** The paths are relative and sorted, and have forward slashes. */
function filesOf(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => statSync(join(folder, path)).isFile())
    .map((path) => path.replaceAll('\\', '/'))
    .sort();
}
