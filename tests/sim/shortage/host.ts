/** A host whose calls fail without any effect while the system is short of descriptors or memory. */
import type { ShortageCode } from '../../../src/base/shortage';
import type { Host, Network } from '../../../src/host/host';
import { type Disk, DiskError, type DiskFile, type Done } from '../../../storage';

/** Syncs are not among them: their errors count as a failed disk. */
export const CALLS = [
  'space',
  'open',
  'makeDirectory',
  'list',
  'rename',
  'remove',
  'openDirectory',
  'read',
  'write',
  'truncate',
  'size',
  'connect',
  'accept',
] as const;
export type Call = (typeof CALLS)[number];

/** Returns the error of this call, or null if it works. */
export type Shortage = (call: Call) => ShortageCode | null;

export function withShortage(host: Host, shortage: Shortage): Host {
  return {
    ...host,
    disk: shortDisk(host, shortage),
    network: shortNetwork(host, shortage),
  };
}

function shortDisk({ afterCall, disk }: Host, shortage: Shortage): Disk {
  function attempt<T>(call: Call, path: string, done: Done<T>, submit: () => void): void {
    const code = shortage(call);
    if (code === null) submit();
    else afterCall(() => done(new DiskError(code, call, path), undefined as T));
  }
  const shortFile = (file: DiskFile): DiskFile => ({
    path: file.path,
    read: (at, into, done) => attempt('read', file.path, done, () => file.read(at, into, done)),
    write: (at, buffers, done) => attempt('write', file.path, done, () => file.write(at, buffers, done)),
    truncate: (size, done) => attempt('truncate', file.path, done, () => file.truncate(size, done)),
    size: (done) => attempt('size', file.path, done, () => file.size(done)),
    sync: (done) => file.sync(done),
    close: (done) => file.close(done),
  });
  return {
    alignmentBytes: disk.alignmentBytes,
    location: disk.location,
    // So few that files wait for each other, and are opened again and again.
    openFilesMax: 4,
    allocateAligned: (sizeBytes) => disk.allocateAligned(sizeBytes),
    space: (done) => attempt('space', '.', done, () => disk.space(done)),
    open: (path, options, done) =>
      attempt('open', path, done, () =>
        disk.open(path, options, (error, file) => done(error, error === null ? shortFile(file) : file)),
      ),
    makeDirectory: (path, done) => attempt('makeDirectory', path, done, () => disk.makeDirectory(path, done)),
    list: (path, done) => attempt('list', path, done, () => disk.list(path, done)),
    rename: (from, to, done) => attempt('rename', from, done, () => disk.rename(from, to, done)),
    remove: (path, done) => attempt('remove', path, done, () => disk.remove(path, done)),
    syncDirectory: (path, done) => attempt('openDirectory', path, done, () => disk.syncDirectory(path, done)),
  };
}

function shortNetwork({ afterCall, network }: Host, shortage: Shortage): Network {
  return {
    lookup: (name, done) => network.lookup(name, done),
    // Node closes a connection for which it has no descriptor.
    listen: (at, accept, done) =>
      network.listen(at, (stream) => (shortage('accept') === null ? accept(stream) : null), done),
    connect(at, handler, done) {
      const code = shortage('connect');
      if (code === null) network.connect(at, handler, done);
      else afterCall(() => done(Object.assign(new Error(`connect ${code}`), { code }), null));
    },
  };
}
