/**
 * Elects the registry that writes, through a group. The election keeps writers from competing, and keeps out a registry
 * of another make, which cannot join this protocol. Unique ids do not depend on it: see schemas-log.ts.
 */
import {
  ErrorCode,
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  SyncGroupRequest,
  SyncGroupResponse,
} from '../../../../protocol';
import type { Cluster } from '../../../client/cluster';
import type { ClientConnection } from '../../../client/connection';
import { check, ResponseError } from '../../../client/errors';
import type { Logger } from '../../../telemetry/logger';
import { type ClusterFactory, isTransient } from '../common/kafka-connection';

export interface ElectionOptions {
  readonly groupId: string;
  readonly isEligible: boolean;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
}

export type Role =
  | { readonly kind: 'writer' }
  | { readonly kind: 'follower'; readonly writerUrl: string }
  /** Writes fail, for this reason. */
  | { readonly kind: 'reader'; readonly reason: string };

/** As Confluent's, so that its registries and these exclude each other, and brokers recognize the group. */
const PROTOCOL_TYPE = 'sr';
const PROTOCOL_NAME = 'pyralog-v1';
const RETRY_PAUSE_MS = 500;
const LEAVE_TIMEOUT_MS = 1_000;

/** The metadata of an eligible member, and every member's assignment if there is one. Both are JSON. */
interface Candidate {
  readonly url: string;
  readonly memberId?: string;
}

export class Election {
  /** null until the first election has ended. During later ones it stays as it was. */
  #role: Role | null = null;
  #settle = (): void => {};
  readonly #isSettled = new Promise<void>((resolve) => {
    this.#settle = resolve;
  });
  readonly #cluster: Cluster;
  #memberId = '';
  #isStopped = false;
  #wake = (): void => {};
  #lastProblem = '';

  constructor(
    private readonly connect: ClusterFactory,
    private readonly options: ElectionOptions,
    private readonly logger: Logger,
  ) {
    this.#cluster = connect({ clientId: 'pyralog-registry', timeoutMs: options.sessionTimeoutMs });
  }

  /** @param url  Where the others send writes if this registry is elected. */
  start(url: string): void {
    void this.#run(url);
  }

  /** Waits for the first election. After a crash it lasts until the session of the previous process has expired. */
  async role(): Promise<Role> {
    if (this.#role !== null) return this.#role;
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      timer = setTimeout(resolve, 2 * this.options.sessionTimeoutMs);
      void this.#isSettled.then(resolve);
    });
    clearTimeout(timer);
    return this.#role ?? { kind: 'reader', reason: `No writer is elected yet. ${this.#lastProblem}`.trim() };
  }

  /** Leaves the group, so that another registry takes over at once. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#wake();
    this.#settle();
    this.#cluster.destroy();
    const { groupId } = this.options;
    const memberId = this.#memberId;
    if (memberId === '') return;
    // The other connection may be waiting for a join.
    const cluster = this.connect({ clientId: 'pyralog-registry', timeoutMs: LEAVE_TIMEOUT_MS });
    try {
      const { connection } = await cluster.findCoordinator('group', groupId);
      const exchange = { request: LeaveGroupRequest, response: LeaveGroupResponse };
      await connection.send(exchange, { groupId, memberId, members: [{ memberId }] });
    } catch (error) {
      this.logger.debug(`Could not leave group ${groupId}: ${(error as Error).message}`);
    } finally {
      cluster.destroy();
    }
  }

  async #run(url: string): Promise<void> {
    while (!this.#isStopped) {
      try {
        const connection = await this.#cluster.coordinator(this.options.groupId);
        await this.#keepMembership(connection, await this.#join(connection, url));
      } catch (error) {
        if (this.#isStopped || this.#needsRejoin(error)) continue;
        this.#report(error as Error);
        await this.#sleep(RETRY_PAUSE_MS);
      }
    }
  }

  /** Returns the generation. */
  async #join(connection: ClientConnection, url: string): Promise<number> {
    const { groupId, isEligible, sessionTimeoutMs } = this.options;
    const joined = await connection.send(
      { request: JoinGroupRequest, response: JoinGroupResponse },
      {
        groupId,
        sessionTimeoutMs,
        rebalanceTimeoutMs: sessionTimeoutMs,
        memberId: this.#memberId,
        protocolType: PROTOCOL_TYPE,
        protocols: [{ name: PROTOCOL_NAME, metadata: encode(isEligible ? { url } : null) }],
      },
      sessionTimeoutMs,
    );
    if (joined.memberId !== '') this.#memberId = joined.memberId;
    check(joined.errorCode, `Group ${groupId}`);
    const { generationId, memberId, members } = joined;
    // Only the group's leader gets the members.
    const assignment = encode(elect(members));
    const synced = await connection.send(
      { request: SyncGroupRequest, response: SyncGroupResponse },
      {
        groupId,
        generationId,
        memberId,
        protocolType: PROTOCOL_TYPE,
        protocolName: PROTOCOL_NAME,
        assignments: members.map((member) => ({ memberId: member.memberId, assignment })),
      },
      sessionTimeoutMs,
    );
    check(synced.errorCode, `Group ${groupId}`);
    const writer = decode(synced.assignment);
    this.#lastProblem = '';
    if (writer === null)
      this.#take({ kind: 'reader', reason: `No registry of group ${groupId} is eligible to write` });
    else
      this.#take(
        writer.memberId === memberId ? { kind: 'writer' } : { kind: 'follower', writerUrl: writer.url },
      );
    return generationId;
  }

  async #keepMembership(connection: ClientConnection, generationId: number): Promise<void> {
    const { groupId, heartbeatIntervalMs } = this.options;
    const exchange = { request: HeartbeatRequest, response: HeartbeatResponse };
    for (await this.#sleep(heartbeatIntervalMs); !this.#isStopped; await this.#sleep(heartbeatIntervalMs)) {
      const { errorCode } = await connection.send(exchange, {
        groupId,
        generationId,
        memberId: this.#memberId,
      });
      check(errorCode, `Group ${groupId}`);
    }
  }

  #needsRejoin(error: unknown): boolean {
    const code = error instanceof ResponseError ? error.code : '';
    if (code === 'UNKNOWN_MEMBER_ID') this.#memberId = '';
    return /^(?:UNKNOWN_MEMBER_ID|MEMBER_ID_REQUIRED|REBALANCE_IN_PROGRESS|ILLEGAL_GENERATION)$/.test(code);
  }

  #report(error: Error): void {
    const isForeign =
      error instanceof ResponseError && error.errorCode === ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
    const problem = isForeign
      ? `Group ${this.options.groupId} has a member that is not a Pyralog registry; stop it, so that this one can write`
      : error.message;
    if (!isTransient(error)) this.#take({ kind: 'reader', reason: problem });
    else if (problem !== this.#lastProblem) this.logger.warn(`Cannot take part in the election: ${problem}`);
    this.#lastProblem = problem;
  }

  #take(role: Role): void {
    if (JSON.stringify(role) === JSON.stringify(this.#role)) return;
    this.#role = role;
    this.#settle();
    if (role.kind === 'reader') this.logger.warn(`This registry only serves reads. ${role.reason}`);
    else
      this.logger.info(
        role.kind === 'writer' ? 'This registry is the writer' : `The writer is ${role.writerUrl}`,
      );
  }

  #sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => {
      // `stop` ends the wait early.
      const timer = setTimeout(resolve, this.#isStopped ? 0 : durationMs);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

/** The eligible member with the lowest URL, so that the choice does not change when others come and go. */
function elect(
  members: readonly { readonly memberId: string; readonly metadata: Buffer }[],
): Candidate | null {
  const candidates = members.flatMap(({ memberId, metadata }) => {
    const url = decode(metadata)?.url;
    return url === undefined ? [] : [{ url, memberId }];
  });
  const rank = ({ memberId, url }: Candidate): string => `${url} ${memberId}`;
  return candidates.sort((one, other) => (rank(one) < rank(other) ? -1 : 1))[0] ?? null;
}

const encode = (candidate: Candidate | null): Buffer => Buffer.from(JSON.stringify(candidate));

function decode(bytes: Buffer): Candidate | null {
  try {
    const candidate = JSON.parse(bytes.toString());
    return /^https?:\/\/[!-~]+$/.test(candidate.url) && URL.canParse(candidate.url) ? candidate : null;
  } catch {
    return null;
  }
}
