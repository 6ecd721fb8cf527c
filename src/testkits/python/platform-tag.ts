/** The platform tag of a wheel. It names the oldest system that the executable itself asks for. */

const MACHINES: Readonly<Record<string, string>> = {
  'linux x64': 'x86_64',
  'linux arm64': 'aarch64',
  'darwin x64': 'x86_64',
  'darwin arm64': 'arm64',
  'win32 x64': 'amd64',
  'win32 arm64': 'arm64',
};

export function platformTag(executable: Buffer, platform: string, arch: string): string {
  const machine = MACHINES[`${platform} ${arch}`];
  if (machine === undefined) throw new Error(`There is no wheel tag for ${platform} on ${arch}.`);
  if (platform === 'win32') return `win_${machine}`;
  return `${platform === 'darwin' ? macosTag(executable) : linuxTag(executable)}_${machine}`;
}

const INTERPRETER_BYTES = 4096;

function linuxTag(executable: Buffer): string {
  // The path of the dynamic loader follows the headers.
  if (executable.subarray(0, INTERPRETER_BYTES).includes('/ld-musl-')) return 'musllinux_1_2';
  // The versions of the symbols that it imports, and that the add-ons inside it import.
  const minors = [...executable.toString('latin1').matchAll(/\0GLIBC_2\.(\d+)/g)].map((one) =>
    Number(one[1]),
  );
  if (minors.length === 0) throw new Error('The executable is linked with neither glibc nor musl.');
  // Installers know no older tag for all architectures.
  return `manylinux_2_${Math.max(17, ...minors)}`;
}

const MACH_HEADER_BYTES = 32;
/** Where LC_VERSION_MIN_MACOSX and LC_BUILD_VERSION have the minimum version. */
const VERSION_OFFSETS: Readonly<Record<number, number>> = { 36: 8, 50: 12 };

function macosTag(executable: Buffer): string {
  let at = MACH_HEADER_BYTES;
  for (let left = executable.readUInt32LE(16); left > 0; left--) {
    const offset = VERSION_OFFSETS[executable.readUInt32LE(at)];
    if (offset !== undefined) {
      const [major, minor] = [executable.readUInt16LE(at + offset + 2), executable[at + offset + 1]!];
      // From macOS 11 on, installers know only major versions.
      return major < 11 ? `macosx_${major}_${minor}` : `macosx_${minor === 0 ? major : major + 1}_0`;
    }
    at += executable.readUInt32LE(at + 4);
  }
  throw new Error('The executable does not name a minimum version of macOS.');
}
