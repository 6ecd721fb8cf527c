/** Process metrics that only Linux provides. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { type Family, single } from './exposition';

export function* linuxFamilies(): Generator<Family> {
  const descriptors = openDescriptors();
  if (descriptors !== null) yield single('process_open_fds', 'gauge', 'Open file descriptors', descriptors);
  const limit = numberIn('/proc/self/limits', /^Max open files +(\d+)/m);
  if (limit !== null) yield single('process_max_fds', 'gauge', 'Limit on open file descriptors', limit);
  for (const kind of ['read', 'write']) {
    const sizeBytes = numberIn('/proc/self/io', new RegExp(`^${kind}_bytes: (\\d+)`, 'm'));
    if (sizeBytes === null) continue;
    const help = `Bytes of disk ${kind}s by this process`;
    yield single(`kafka_server_kafkaserver_linux_disk_${kind}_bytes`, 'gauge', help, sizeBytes);
  }
}

function openDescriptors(): number | null {
  try {
    // Since Linux 6.2 the directory's size is the descriptor count; before that it is 0, and the entries must
    // be listed.
    return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length;
  } catch {
    return null;
  }
}

function numberIn(file: string, pattern: RegExp): number | null {
  try {
    const found = pattern.exec(readFileSync(file, 'latin1'));
    return found === null ? null : Number(found[1]);
  } catch {
    return null;
  }
}
