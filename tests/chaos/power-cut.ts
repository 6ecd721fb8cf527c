/** Simulates a power cut after `kill -9`: undoes the unsynced operations in the notes of disk-shim.c. */
import {
  closeSync,
  existsSync,
  ftruncateSync,
  linkSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

/** Numbers from disk-shim.c. */
const Type = { write: 1, direct: 2, sync: 3, create: 4, remove: 5, rename: 6, syncDirectory: 7 } as const;
const HEAD_SIZE_BYTES = 40;

interface Note {
  readonly type: number;
  readonly inode: number;
  readonly position: number;
  readonly sizeBytes: number;
  readonly value: number;
  readonly payload: Buffer;
}

export interface PowerCut {
  writes: number;
  names: number;
}

function readNotes(path: string): Note[] {
  const bytes = readFileSync(path);
  const notes: Note[] = [];
  for (let at = 0; at + HEAD_SIZE_BYTES <= bytes.length;) {
    const payloadSizeBytes = bytes.readUInt32LE(at + 4);
    const payload = bytes.subarray(at + HEAD_SIZE_BYTES, at + HEAD_SIZE_BYTES + payloadSizeBytes);
    const [inode, position, sizeBytes, value] = [8, 16, 24, 32].map((field) =>
      Number(bytes.readBigInt64LE(at + field)),
    ) as [number, number, number, number];
    notes.push({ type: bytes.readUInt32LE(at), inode, position, sizeBytes, value, payload });
    at += HEAD_SIZE_BYTES + payloadSizeBytes;
  }
  return notes;
}

/**
 * Undoes unsynced operations, the newest first. Each is kept if `survives` says so, because a system
 * may write pages back at any time.
 */
export function cutPower(
  { data, notes: path, backup }: { data: string; notes: string; backup: string },
  survives: () => boolean,
): PowerCut {
  const notes = readNotes(path);
  const files = pathsByInode([data, backup]);
  const covered = new Map<number, number>();
  const direct = new Map<number, Note[]>();
  const undone = { writes: 0, names: 0 };
  const isLost = (inode: number, at: number): boolean => at >= (covered.get(inode) ?? 0) && !survives();
  const isNameLost = (name: string, at: number): boolean => {
    const folder = dirname(name);
    return existsSync(folder) && isLost(statSync(folder).ino, at);
  };
  for (let at = notes.length - 1; at >= 0; at--) {
    const note = notes[at]!;
    const { type, inode, value, payload } = note;
    if (type === Type.sync || type === Type.syncDirectory) {
      covered.set(inode, Math.max(covered.get(inode) ?? 0, value));
    } else if (type === Type.direct) {
      direct.set(inode, [...(direct.get(inode) ?? []), note]);
    } else if (type === Type.write) {
      const file = files.get(inode);
      if (file === undefined || !isLost(inode, at)) continue;
      takeBack(file, note, direct.get(inode) ?? []);
      undone.writes++;
    } else {
      const names = payload.toString().split('\n');
      if (!isNameLost(names[0]!, at)) continue;
      if (undoName(type, names, inode, value < 0 ? null : join(backup, String(value)))) undone.names++;
    }
  }
  for (const name of readdirSync(backup)) rmSync(join(backup, name));
  rmSync(path);
  return undone;
}

function undoName(type: number, [name, to]: readonly string[], inode: number, kept: string | null): boolean {
  if (type === Type.create) {
    if (!existsSync(name!) || statSync(name!).ino !== inode) return false;
    rmSync(name!);
    return true;
  }
  if (type === Type.remove) {
    if (existsSync(name!) || kept === null) return false;
    linkSync(kept, name!);
    return true;
  }
  if (!existsSync(to!)) return false;
  renameSync(to!, name!);
  if (kept !== null) linkSync(kept, to!);
  return true;
}

/** Restores the old bytes, except where later direct writes have replaced them. */
function takeBack(path: string, { position, value, payload }: Note, direct: readonly Note[]): void {
  const file = openSync(path, 'r+');
  let at = position;
  const end = position + payload.length;
  while (at < end) {
    const over = direct.find((each) => each.position <= at && at < each.position + each.sizeBytes);
    if (over !== undefined) {
      at = over.position + over.sizeBytes;
      continue;
    }
    const next = Math.min(end, ...direct.map((each) => each.position).filter((from) => from > at));
    writeSync(file, payload, at - position, next - at, at);
    at = next;
  }
  const directEnd = Math.max(0, ...direct.map((each) => each.position + each.sizeBytes));
  if (statSync(path).size > Math.max(value, directEnd)) ftruncateSync(file, Math.max(value, directEnd));
  closeSync(file);
}

function pathsByInode(folders: readonly string[]): Map<number, string> {
  const paths = new Map<number, string>();
  for (const folder of folders) {
    for (const entry of readdirSync(folder, { withFileTypes: true, recursive: true })) {
      if (!entry.isFile()) continue;
      const path = join(entry.parentPath, entry.name);
      paths.set(statSync(path).ino, path);
    }
  }
  return paths;
}
