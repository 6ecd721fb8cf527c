/** Which signals and events stop `pyralog start`, and whether gracefully or immediately. */

/**
 * Signals that come this soon after the first are the same request: GNU timeout signals its child and then the
 * group of the child, and npm passes on what the terminal has sent to all processes.
 */
const SAME_REQUEST_MS = 500;

export class StopRequests {
  #firstMs: number | null = null;

  get isStopping(): boolean {
    return this.#firstMs !== null;
  }

  /**
   * `stop`: shut down gracefully. `repeated`: a duplicate of the same request. `end`: the user asked again,
   * so the process exits at once.
   *
   * @param source  Only a signal can be the user's second request. An event, such as the exit of npm, may be
   *   reported repeatedly, or result from the first signal.
   */
  decide(atMs: number, source: 'signal' | 'event' = 'signal'): 'stop' | 'repeated' | 'end' {
    if (this.#firstMs === null) {
      this.#firstMs = atMs;
      return 'stop';
    }
    return source === 'event' || atMs - this.#firstMs < SAME_REQUEST_MS ? 'repeated' : 'end';
  }
}

/** Information from Linux and the shell about how this process was started. */
export interface Launch {
  /** The variable `_`, which bash and zsh set to the path of the program that they run. */
  readonly program: string | undefined;
  /** `/proc/PID/status` of the parent process; '' where there is none. */
  readonly parentStatus: string;
  /** `/proc/self/fdinfo/0`; '' where there is none. */
  readonly standardInput: string;
}

const SIGHUP_BIT = 1n;
const WRITE_ONLY = 1;

/**
 * Whether SIGHUP was ignored when the process was started, as by `nohup`. Node loses that: it resets each
 * signal to its default action before any script runs. nohup leaves two traces: its own path, and an
 * unreadable standard input in place of a terminal. A shell that ignores the signal itself passes that on.
 */
export function isHangupIgnored({ program, parentStatus, standardInput }: Launch): boolean {
  if (program !== undefined && /(?:^|\/)nohup$/.test(program)) return true;
  const ignored = /^SigIgn:\s*([0-9a-f]+)$/m.exec(parentStatus)?.[1];
  if (ignored !== undefined && (BigInt(`0x${ignored}`) & SIGHUP_BIT) !== 0n) return true;
  const flags = /^flags:\s*([0-7]+)$/m.exec(standardInput)?.[1];
  return flags !== undefined && (Number.parseInt(flags, 8) & 3) === WRITE_ONLY;
}

const brokerAlone = /^(?:\S*\/)?(?:pyralog|node \S*pyralog\.js)(?: [^&;|()`$\n]*)?$/;

/**
 * Whether a shell of npm or npx runs this command and nothing else. Some shells, dash among them, do not pass
 * signals on: npm ends its shell, and the broker only loses its parent. With any other script the parent may end
 * because it has started the broker in the background.
 *
 * @param script  The variable `npm_lifecycle_script`.
 */
export function isRunByNpm(script: string | undefined): boolean {
  return script !== undefined && brokerAlone.test(script.replace(/["']/g, ''));
}

/** Detects the exit of the parent process by polling the parent id. */
export class ParentWatch {
  readonly #parentId: number;
  #isOrphan = false;

  constructor(parentId: number) {
    this.#parentId = parentId;
  }

  /**
   * true from the second poll that finds a different parent, so that an ignored SIGHUP to the group is seen
   * first.
   */
  hasEnded(parentId: number): boolean {
    const wasOrphan = this.#isOrphan;
    this.#isOrphan = parentId !== this.#parentId;
    return wasOrphan && this.#isOrphan;
  }
}
