import { platformTag } from '../../src/testkits/python/platform-tag';

/** A Mach-O file with another load command before the one that has the minimum version. */
function machO(command: 'build-version' | 'version-min', major: number, minor: number): Buffer {
  const version = (major << 16) | (minor << 8);
  const header = [0xfeedfacf, 0, 0, 2, 2, 0, 0, 0];
  const last = command === 'build-version' ? [0x32, 24, 1, version, 0, 0] : [0x24, 16, version, 0];
  return Buffer.from(Uint32Array.from([...header, 0x19, 16, 0, 0, ...last]).buffer);
}

test.each([
  ['manylinux_2_28_x86_64', 'linux', 'x64', '\0GLIBC_2.3.4\0GLIBC_2.28\0GLIBC_2.9\0GLIBCXX_3.4.30\0'],
  ['manylinux_2_17_aarch64', 'linux', 'arm64', '\0GLIBC_2.14\0'],
  ['musllinux_1_2_x86_64', 'linux', 'x64', '\0/lib/ld-musl-x86_64.so.1\0GLIBC_2.17\0'],
  ['win_amd64', 'win32', 'x64', ''],
  ['macosx_11_0_arm64', 'darwin', 'arm64', machO('build-version', 11, 0)],
  ['macosx_14_0_arm64', 'darwin', 'arm64', machO('build-version', 13, 5)],
  ['macosx_10_15_x86_64', 'darwin', 'x64', machO('version-min', 10, 15)],
])('%s', (tag, platform, arch, executable) => {
  expect(platformTag(Buffer.from(executable), platform, arch)).toBe(tag);
});

test('an unknown platform gets no tag', () => {
  expect(() => platformTag(Buffer.alloc(0), 'freebsd', 'x64')).toThrow('no wheel tag for freebsd on x64');
  expect(() => platformTag(Buffer.alloc(0), 'linux', 'x64')).toThrow('neither glibc nor musl');
});
