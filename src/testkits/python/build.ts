/** Builds the wheels with hatchling, which it installs into an environment of its own. Needs Python 3.15 or newer. */
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { type KitInputs, run } from '../programs';
import { PROJECT } from '../project';
import { platformTag } from './platform-tag';

const HATCHLING = 'hatchling==1.33.0';
const SOURCES = 'src/testkits/python';
const NOTICE = /^(?:LICENSE|NODE-LICENSE|licenses\.txt)$/;

export function buildPython({ executable, payloadDirectory, outDirectory, version }: KitInputs): void {
  for (const name of readdirSync(outDirectory)) if (name.endsWith('.whl')) rmSync(join(outDirectory, name));
  const platform = platformTag(readFileSync(executable), process.platform, process.arch);
  // The JavaScript is the fallback where the executable cannot start.
  buildWheel([dirname(executable), payloadDirectory], platform, outDirectory, version);
  buildWheel([payloadDirectory], 'any', outDirectory, version);
}

/** @param programs  Directories with the executable or the payload. */
export function buildWheel(
  programs: readonly string[],
  platform: string,
  outDirectory: string,
  version: string,
): void {
  const python = buildEnvironment();
  const project = mkdtempSync(join(tmpdir(), 'pyralog-wheel-'));
  try {
    for (const name of ['pyproject.toml', 'hatch_build.py', 'README.md', 'src'])
      cpSync(join(SOURCES, name), join(project, name), { recursive: true });
    if (PROJECT.url !== undefined)
      appendFileSync(
        join(project, 'pyproject.toml'),
        `\n[project.urls]\nSource = ${JSON.stringify(PROJECT.url)}\n`,
      );
    for (const program of programs)
      for (const name of readdirSync(program)) {
        const folder = NOTICE.test(name) ? project : join(project, 'src', 'pyralog', '_program');
        cpSync(join(program, name), join(folder, name), { recursive: true });
      }
    run(python, ['-m', 'hatchling', 'build', '--target', 'wheel', '--directory', outDirectory], project, {
      PYRALOG_WHEEL_PLATFORM: platform,
      PYRALOG_WHEEL_VERSION: version,
    });
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
}

/** Returns the interpreter of an environment with hatchling. */
function buildEnvironment(): string {
  const folder = resolve('node_modules', '.cache', 'pyralog', 'hatchling');
  const python = join(folder, process.platform === 'win32' ? 'Scripts/python.exe' : 'bin/python');
  const mark = join(folder, 'installed.txt');
  if (existsSync(python) && existsSync(mark) && readFileSync(mark, 'utf8') === HATCHLING) return python;
  const check = ['-c', 'import sys; sys.exit(sys.version_info < (3, 15))'];
  const base = ['python3', 'python', 'py'].find((name) => spawnSync(name, check).status === 0);
  if (base === undefined) throw new Error('The wheels need Python 3.15 or newer on the PATH.');
  run(base, ['-m', 'venv', '--clear', folder]);
  run(python, ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check', HATCHLING]);
  writeFileSync(mark, HATCHLING);
  return python;
}
