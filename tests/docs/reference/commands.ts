/** Renders the table of commands in docs/reference/cli.md from the built command line. */
import { execFileSync } from 'node:child_process';
import { code, table } from './table';

/** Where the manual describes a command. The default is the section of cli.md with the command's name. */
const pages: Readonly<Record<string, string>> = {
  start: '../operate/configuration.md#configuration',
  topic: '#topics',
  group: '#groups',
  cluster: '../operate/cluster-changes.md',
  user: '#users',
  acl: '#acls',
  quota: '#quotas',
  transaction: '#transactions',
  schema: '#schemas',
  produce: '#records',
  consume: '#records',
  perf: '#load-tests',
  certificates: '../operate/security/tls.md',
  clone: '../guides/seeds.md#clones',
  mirror: '../guides/mirror.md',
  stray: '../operate/recovery.md#stray-logs',
  import: '../guides/moving-from-kafka.md',
  export: '../guides/moving-from-kafka.md',
  test: '../guides/test-controls.md',
  registry: '../operate/standalone.md',
  'rest-proxy': '../operate/standalone.md',
  tools: 'kafka-tools.md',
  completion: '#shell-completion',
};

export function renderCommands(): string {
  const help = execFileSync(process.execPath, ['dist/pyralog.js', '--help'], { encoding: 'utf8' });
  const commands = help.replace(/\n {10,}/g, ' ').matchAll(/^ {2}pyralog (\S+).*? {2,}(.+)$/gm);
  return table(
    ['command', 'purpose'],
    [...commands].map(([, name, purpose]) => [`[${code(name!)}](${pages[name!] ?? `#${name}`})`, purpose!]),
  );
}
