// Node ignores some socket options without an error, and cannot read them back. So strace shows what the kernel gets.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isInstalled } from '../../../../compat-tests/process';
import { testIf } from '../../../support/platform';
import type { Ports } from './every-socket';

interface TracedSocket {
  side: 'opened' | 'accepted' | null;
  /** The listener's. */
  port: number;
  readonly options: Map<string, number>;
}

function socketsOf(trace: string): TracedSocket[] {
  const all: TracedSocket[] = [];
  const open = new Map<string, TracedSocket>();
  for (const line of trace.split('\n')) {
    const [, call, descriptor = ''] = /^(\w+)\((\d*)/.exec(line) ?? [];
    const created = / = (\d+)<TCP/.exec(line)?.[1];
    const socket = open.get(descriptor);
    if (created !== undefined) {
      const port = Number(/^accept4\(\d+<TCP:\[[\d.]+:(\d+)/.exec(line)?.[1] ?? 0);
      all.push({ side: call === 'accept4' ? 'accepted' : null, port, options: new Map() });
      open.set(created, all.at(-1)!);
    } else if (call === 'close') open.delete(descriptor);
    else if (call === 'connect' && socket !== undefined && line.includes('inet_addr("127.0.0.1")'))
      Object.assign(socket, { side: 'opened', port: Number(/htons\((\d+)/.exec(line)![1]) });
    else if (call === 'setsockopt') {
      const [, name, value] = /, (\w+), \[(\d+)\].* = 0$/.exec(line) ?? [];
      if (name !== undefined) socket?.options.set(name, Number(value));
    }
  }
  return all;
}

testIf(isInstalled('strace'))('both ends of every kind of connection have no delay and keep-alive', () => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-sockets-'));
  try {
    const file = join(folder, 'trace');
    const strace = ['-yy', '-e', 'trace=socket,accept4,connect,setsockopt,close', '-o', file];
    const program = [process.execPath, 'tests/support/run.cjs', join(__dirname, 'every-socket.ts')];
    const ports: Ports = JSON.parse(execFileSync('strace', [...strace, ...program], { encoding: 'utf8' }));
    const sockets = socketsOf(readFileSync(file, 'utf8'));
    const faulty = Object.entries(ports).flatMap(([kind, port]) =>
      ['opened', 'accepted'].flatMap((side) => {
        const options = sockets.find((each) => each.port === port && each.side === side)?.options;
        // An HTTP agent shortens the time for the sockets in its pool.
        const isProbed = options?.get('SO_KEEPALIVE') === 1 && options.get('TCP_KEEPIDLE')! <= 120;
        return isProbed && options.get('TCP_NODELAY') === 1 ? [] : [`${kind}, ${side}`];
      }),
    );
    expect(faulty).toEqual([]);
    expect(Object.keys(ports)).toHaveLength(20);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
