/** Debian's Wine with conda-forge's Windows build of Node, and a copy of the checkout with the packages for Windows. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { isInstalled, run, runOk } from '../process';
import { cacheFolder } from '../suite';

/** Node 24 does not start under Wine 8. */
const NODE_VERSION = '22';
const PACKAGES = ['wine', 'wine64', 'binutils-mingw-w64-x86-64'];
const INSTALL = { timeoutMs: 900_000 };

const at = (...names: readonly string[]): string => join(cacheFolder('wine'), ...names);
export const checkout = (): string => at('checkout');
export const windowsPath = (path: string): string => `Z:${path.replaceAll('/', '\\')}`;
export const nodeFolder = (): string => at(`node-${NODE_VERSION}`);

const environment = () => ({
  WINEPREFIX: at('prefix'),
  WINEDEBUG: '-all',
  WINEDLLOVERRIDES: 'mscoree,mshtml=',
  WINEPATH: windowsPath(nodeFolder()),
  LC_ALL: 'C.UTF-8',
  NO_COLOR: '1',
});

/** Works around faults of Wine, not of Windows. */
const PRELOAD = `// Wine fails to set keep-alive before a socket is connected.
require('node:net').Socket.prototype.setKeepAlive = function () { return this; };
`;

/** Node under Wine cannot use the pipes and files of Unix, so a first process collects the output of the command. */
const COLLECTOR = `const [log, program, ...args] = process.argv.slice(2);
const fs = require('node:fs');
const child = require('node:child_process').spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => fs.appendFileSync(log, chunk));
child.on('error', (error) => fs.appendFileSync(log, error.message));
child.on('close', (code) => process.exit(code ?? 1));
`;

async function installPackages(): Promise<void> {
  if (isInstalled('wine') && isInstalled('x86_64-w64-mingw32-ld')) return;
  const asRoot = ['DEBIAN_FRONTEND=noninteractive', 'apt-get', '-q'];
  const [program, ...args] = process.getuid!() === 0 ? ['env', ...asRoot] : ['sudo', '-n', 'env', ...asRoot];
  await runOk(program!, [...args, 'update'], INSTALL);
  await runOk(program!, [...args, 'install', '-y', '--no-install-recommends', ...PACKAGES], INSTALL);
}

async function createPrefix(): Promise<void> {
  if (existsSync(at('prefix/ready'))) return;
  for (const args of [
    ['wineboot', '-i'],
    ['winecfg', '-v', 'win10'],
  ])
    await wine(args);
  // Go programs, such as esbuild, need this library, which Wine 8 lacks.
  const library = at('prefix/drive_c/windows/system32/bcryptprimitives.dll');
  if (!existsSync(library)) {
    writeFileSync(at('random.def'), 'EXPORTS\nProcessPrng=advapi32.SystemFunction036\n');
    await runOk('x86_64-w64-mingw32-as', ['-o', at('empty.o')]);
    await runOk('x86_64-w64-mingw32-ld', [
      '--shared',
      '-e',
      '0',
      '-o',
      library,
      at('empty.o'),
      at('random.def'),
    ]);
  }
  writeFileSync(at('prefix/ready'), '');
}

async function copyCheckout(): Promise<void> {
  mkdirSync(checkout(), { recursive: true });
  for (const name of readdirSync(checkout()))
    if (name !== 'node_modules') rmSync(join(checkout(), name), { recursive: true });
  const files = (await runOk('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'])).split(
    '\0',
  );
  for (const file of files) if (existsSync(file)) cpSync(file, join(checkout(), file), { dereference: true });
  const lock = readFileSync('package-lock.json', 'utf8');
  const installed = join(checkout(), 'node_modules/installed-lock.json');
  if (existsSync(installed) && readFileSync(installed, 'utf8') === lock) return;
  await runOk('npm', ['ci', '--os=win32', '--cpu=x64', '--ignore-scripts'], { ...INSTALL, cwd: checkout() });
  writeFileSync(installed, lock);
}

export async function prepareWine(): Promise<void> {
  await installPackages();
  if (!existsSync(join(nodeFolder(), 'node.exe'))) {
    const args = ['create', '-y', '-q', '-p', nodeFolder(), '--platform', 'win-64', '-c', 'conda-forge'];
    await runOk('micromamba', [...args, `nodejs=${NODE_VERSION}`], INSTALL);
  }
  writeFileSync(at('preload.cjs'), PRELOAD);
  writeFileSync(at('collector.cjs'), COLLECTOR);
  await createPrefix();
  await copyCheckout();
}

/** Wine's server inherits the output and outlives the command, so that is a file. */
async function wine(args: readonly string[], cwd = at(), timeoutMs = 300_000): Promise<number | null> {
  const log = openSync(at('wine.log'), 'w');
  const { NODE_EXTRA_CA_CERTS: _, ...inherited } = process.env;
  const own = Object.entries(inherited).filter(([name]) => !/^npm_/i.test(name));
  const NODE_OPTIONS = `--require Z:${at('preload.cjs')}`;
  const env = { ...Object.fromEntries(own), ...environment(), NODE_OPTIONS };
  const child = spawn('wine', args, { cwd, env, stdio: ['ignore', log, log], timeout: timeoutMs });
  closeSync(log);
  return (await once(child, 'exit'))[0];
}

/** Runs a Windows program in the copy of the checkout. */
export async function runOnWindows(command: readonly string[], timeoutMs: number) {
  const log = at('output.log');
  writeFileSync(log, '');
  const collector = [join(nodeFolder(), 'node.exe'), windowsPath(at('collector.cjs')), windowsPath(log)];
  const code = await wine([...collector, ...command], checkout(), timeoutMs);
  return { code, output: readFileSync(log, 'utf8') + readFileSync(at('wine.log'), 'utf8') };
}

/** Ends the processes of our prefix, and no others. */
export const stopWine = (): Promise<unknown> => run('wineserver', ['-k'], { env: environment() });
