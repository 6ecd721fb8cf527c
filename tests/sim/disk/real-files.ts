/** Copies the contents of a simulated disk to a real directory and back. */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Directory } from './directory';
import type { SimulatedDisk } from './disk';
import { FileImage } from './image';

export function writeRealFiles(disk: SimulatedDisk, path: string): void {
  for (const [name] of disk.files()) {
    mkdirSync(dirname(join(path, name)), { recursive: true });
    writeFileSync(join(path, name), disk.contents(name)!);
  }
}

/** The root of a disk on which all of it is durable. */
export function readRealFiles(path: string): Directory {
  const directory = new Directory();
  for (const name of readdirSync(path).sort()) {
    const child = join(path, name);
    const node = statSync(child).isDirectory() ? readRealFiles(child) : new FileImage();
    if (node instanceof FileImage) node.write(0, readFileSync(child), true);
    directory.set(name, node);
  }
  directory.commit(directory.mark());
  return directory;
}
