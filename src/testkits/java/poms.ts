/** The POMs of the artifacts, which make one dependency enough for a Maven project. */
import type { Project } from '../project';

/**
 * What Maven calls each platform that a release builds. The keys are Node's names, and the classifiers of the
 * executable's jars. Other platforms get only the portable jar.
 */
const PLATFORMS: Readonly<Record<string, string>> = {
  'linux-x64': '<name>linux</name><arch>amd64</arch>',
  'linux-arm64': '<name>linux</name><arch>aarch64</arch>',
  'darwin-x64': '<family>mac</family><arch>x86_64</arch>',
  'darwin-arm64': '<family>mac</family><arch>aarch64</arch>',
  'win32-x64': '<family>windows</family><arch>amd64</arch>',
};

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  'pyralog-executable': 'Pyralog, a Kafka-compatible broker, as an executable for each platform',
  'pyralog-portable': 'Pyralog, a Kafka-compatible broker, as JavaScript for Node 26 or newer',
  'pyralog-junit': 'A Kafka-compatible broker for JUnit tests',
  'pyralog-spring': 'A Kafka-compatible broker for Spring tests',
  'pyralog-spring-dropin': 'Runs tests that use @EmbeddedKafka on Pyralog, without changes',
};

/** Kafka's broker, which spring-kafka-test needs only to start it. */
const KAFKA_BROKER: readonly string[] = [
  'org.apache.kafka:kafka_2.13',
  'org.apache.kafka:kafka-metadata',
  'org.apache.kafka:kafka-server',
  'org.apache.kafka:kafka-server-common',
  'org.apache.kafka:kafka-test-common-runtime',
  'org.apache.zookeeper:zookeeper',
];

const element = (name: string, ...children: readonly string[]): string =>
  [`<${name}>`, ...children.map((child) => child.replace(/^/gm, '  ')), `</${name}>`].join('\n');

/** @param id  `group:artifact`, optionally followed by `:version` and `:classifier`. */
const coordinates = (id: string): readonly string[] =>
  id.split(':').map((value, index) => {
    const name = ['groupId', 'artifactId', 'version', 'classifier'][index];
    return `<${name}>${value}</${name}>`;
  });

const dependency = (id: string, ...more: readonly string[]): string =>
  element('dependency', ...coordinates(id), ...more);

const text = (name: string, value: string): string =>
  `<${name}>${value.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')}</${name}>`;

/** The elements that Maven Central requires. Those that depend on the owner are left out until they are set. */
function metadataOf(name: string, { author, url }: Project): readonly string[] {
  const license = [
    text('name', 'Apache-2.0'),
    text('url', 'https://www.apache.org/licenses/LICENSE-2.0.txt'),
  ];
  const elements = [
    text('name', name),
    text('description', DESCRIPTIONS[name]!),
    element('licenses', element('license', ...license)),
  ];
  if (author !== undefined) elements.push(element('developers', element('developer', text('name', author))));
  if (url !== undefined) {
    const connections = ['connection', 'developerConnection'].map((kind) => text(kind, `scm:git:${url}.git`));
    elements.push(text('url', url), element('scm', ...connections, text('url', url)));
  }
  return elements;
}

/** The text of each artifact's POM, by its name. */
export function pomsOf(
  project: Project,
  version: string,
  springKafkaVersion: string,
): Readonly<Record<string, string>> {
  const own = (name: string): string => `${project.mavenGroup}:${name}:${version}`;
  const profiles = Object.entries(PLATFORMS).map(([platform, os]) =>
    element(
      'profile',
      `<id>${platform}</id>`,
      element('activation', `<os>${os}</os>`),
      element('dependencies', dependency(`${own('pyralog-executable')}:${platform}`)),
    ),
  );
  const springKafka = dependency(
    `org.springframework.kafka:spring-kafka-test:${springKafkaVersion}`,
    element('exclusions', ...KAFKA_BROKER.map((id) => element('exclusion', ...coordinates(id)))),
  );
  const bodies: Readonly<Record<string, readonly string[]>> = {
    'pyralog-executable': ['<packaging>pom</packaging>'],
    'pyralog-portable': [],
    'pyralog-junit': [
      element('dependencies', dependency(own('pyralog-portable'))),
      element('profiles', ...profiles),
    ],
    'pyralog-spring': [element('dependencies', dependency(own('pyralog-junit')), springKafka)],
    'pyralog-spring-dropin': [element('dependencies', dependency(own('pyralog-spring')))],
  };
  const pom = (name: string, body: readonly string[]): string =>
    element(
      'project',
      '<modelVersion>4.0.0</modelVersion>',
      ...coordinates(own(name)),
      ...metadataOf(name, project),
      ...body,
    );
  return Object.fromEntries(Object.entries(bodies).map(([name, body]) => [name, `${pom(name, body)}\n`]));
}
