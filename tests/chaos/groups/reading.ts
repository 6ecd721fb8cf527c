/** The members of a group as processes, and which records they have read. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type { Ledger } from '../ledger';
import type { Make } from './makes';

/** Limit for anything that is awaited: a session may have to end first. */
const WAIT_MS_MAX = 120_000;
const ENDED_BY_SIGTERM = 143;

interface Place {
  readonly partition: number;
  readonly offset: number;
}

type Event =
  | ({ readonly name: 'record_data' | 'got' | 'settled' } & Place)
  | { readonly name: 'offsets_committed'; readonly success: boolean; readonly offsets: readonly Place[] }
  | { readonly name: 'error' };

export interface Member {
  readonly name: string;
  readonly child: ChildProcess;
  records: number;
}

export class Reading {
  readonly members: Member[] = [];
  again = 0;
  readonly #problems: string[] = [];
  /** Only Java's clients tell what they have committed or accepted. */
  readonly #partitions: readonly { read: Set<number>; accepted: Set<number>; committed: number }[];

  constructor(
    readonly bootstrap: string,
    partitions: number,
  ) {
    this.#partitions = Array.from({ length: partitions }, () => ({
      read: new Set(),
      accepted: new Set(),
      committed: 0,
    }));
  }

  start(name: string, make: Make): Member {
    const [command, ...args] = make.words(this.bootstrap);
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const member = { name, child, records: 0 };
    this.members.push(member);
    createInterface({ input: child.stdout }).on('line', (line) => {
      if (line.startsWith('{"')) this.#note(member, JSON.parse(line) as Event);
    });
    child.once('exit', (code, signal) => {
      const isInOrder = child.killed && (code === 0 || code === ENDED_BY_SIGTERM);
      if (!isInOrder) this.#problems.push(`${name} ended with ${code ?? signal}`);
    });
    return member;
  }

  async stop({ child, name }: Member): Promise<void> {
    child.kill('SIGTERM');
    await this.until(`${name} ends`, () => child.exitCode !== null);
  }

  /** Rejects as soon as a member has failed or a check has. */
  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const untilMs = performance.now() + WAIT_MS_MAX;
    while (this.#problems.length === 0 && !(await holds())) {
      if (performance.now() > untilMs) throw new Error(`not within ${WAIT_MS_MAX} ms: ${what}`);
      await delay(200);
    }
    if (this.#problems.length > 0) throw new Error(this.#problems.join('\n'));
  }

  /** Waits until each of them has read another record. */
  async untilAllRead(members: readonly Member[] = this.members): Promise<void> {
    for (const member of members) {
      const before = member.records;
      await this.until(`${member.name} reads`, () => member.records > before);
    }
  }

  hasAll({ acknowledged }: Ledger): boolean {
    return acknowledged.every((count, partition) => {
      const { read } = this.#partitions[partition]!;
      for (let offset = 0; offset < count; offset++) if (!read.has(offset)) return false;
      return true;
    });
  }

  #note(member: Member, event: Event): void {
    if (event.name === 'error') this.#problems.push(`${member.name}: ${JSON.stringify(event)}`);
    if (event.name === 'settled') this.#partitions[event.partition]!.accepted.add(event.offset);
    if (event.name === 'offsets_committed' && event.success)
      for (const { offset, partition } of event.offsets) this.#partitions[partition]!.committed = offset;
    if (event.name !== 'record_data' && event.name !== 'got') return;
    const { offset, partition } = event;
    const { accepted, committed, read } = this.#partitions[partition]!;
    if (offset < committed || accepted.has(offset))
      this.#problems.push(`${member.name} got ${offset} of partition ${partition}, which was done`);
    if (read.has(offset)) this.again++;
    read.add(offset);
    member.records++;
  }
}
