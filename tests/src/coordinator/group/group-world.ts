/**
 * A group coordinator over one real partition on a simulated disk, with clients that have short names.
 * Responses and records are collected as text, with member ids named after their client: `a.2` is the second
 * id of `a`.
 */

import assert from 'node:assert/strict';
import {
  decodeGroupRecord,
  ErrorCode,
  encodeConsumerProtocolSubscription,
  errorName,
} from '../../../../protocol';
import { SINGLE_BROKER_GUARD } from '../../../../src/base/deletion-guard';
import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { type Deadline, DeadlineHeap } from '../../../../src/coordinator/deadlines';
import { LocalGroupCoordinator } from '../../../../src/coordinator/group/all/coordinator';
import type { JoinedGroup, JoinGroup, SyncedGroup } from '../../../../src/coordinator/group/classic/types';
import type { CommitOffsets, ParkedRequest } from '../../../../src/coordinator/group/types';
import type { BrokerTime } from '../../../../src/host/host';
import { emptyImage } from '../../../../src/metadata/image';
import { SINGLE_BROKER_LAG } from '../../../../src/metadata/log/lag';
import { lineLogger, topicConfig } from '../../../support/fixtures';
import { testBudget } from '../../../support/memory-budget';
import { type PartitionHome, PartitionWorld, RecordFeed } from '../../../support/partition-world';
import { noShareStates } from './group-context';

/** Enough for every synced write, too short for any timeout. */
const SETTLE_MS = 40;

/** What a client keeps between requests. */
export interface Client {
  readonly name: string;
  memberId: string;
  generationId: number;
  instanceId: string | null;
  protocolType: string;
}

/** Knows the deadlines that wait. */
class ListedDeadlines extends DeadlineHeap {
  readonly #time: BrokerTime;
  readonly #all = new Set<Deadline>();

  constructor(time: BrokerTime) {
    super(time);
    this.#time = time;
  }

  override set(deadline: Deadline, delayMs: number): void {
    this.#all.add(deadline);
    super.set(deadline, delayMs);
  }

  leftMs(): readonly number[] {
    const waiting = [...this.#all].filter(({ isWaiting }) => isWaiting);
    return waiting
      .map(({ dueMs }) => Math.round(dueMs - this.#time.elapsedMs()))
      .sort((one, other) => one - other);
  }
}

export class GroupWorld {
  readonly partitions: PartitionHome;
  coordinator!: LocalGroupCoordinator;
  #deadlines!: ListedDeadlines;
  /** Lines since the last call of `take`. */
  lines: string[] = [];
  /** Requests without a response. */
  waiting = 0;
  readonly clients = new Map<string, Client>();
  readonly #names = new Map<string, string>();
  #overrides: Readonly<Record<string, string>>;
  readonly #feed: RecordFeed;

  constructor(
    overrides: Readonly<Record<string, string>> = {},
    partitions: PartitionHome = new PartitionWorld(),
  ) {
    this.#overrides = overrides;
    this.partitions = partitions;
    this.#feed = new RecordFeed(this.partitions, (...record) => this.#record(...record));
    this.#start();
  }

  #start(): void {
    const { host } = this.partitions.machine;
    const config = defaultBrokerConfig(this.#overrides);
    this.#deadlines = new ListedDeadlines(host.brokerTime);
    this.coordinator = new LocalGroupCoordinator({
      lag: SINGLE_BROKER_LAG,
      guard: SINGLE_BROKER_GUARD,
      memory: testBudget(),
      shareStates: noShareStates(host),
      host,
      config,
      logger: lineLogger(),
      deadlines: this.#deadlines,
      image: () => emptyImage('c'),
    });
    this.coordinator.attach(0, 1, this.partitions.create(0, topicConfig()), () => 1 << 20);
    this.settle();
  }

  /** The process dies and restarts with other settings; clients keep their state. */
  restart(kind: 'power' | 'process', overrides: Readonly<Record<string, string>> = {}): void {
    this.#overrides = { ...this.#overrides, ...overrides };
    this.partitions.crash(kind);
    this.waiting = 0;
    this.#start();
  }

  /** Makes all writes fail until there is space again. */
  fillDisk(): void {
    const { faults } = this.partitions;
    faults.spaceSizeBytes = 0;
    faults.failNext.push({ operation: 'write', path: /./, code: 'ENOSPC' });
  }

  freeDisk(): void {
    const { faults } = this.partitions;
    faults.spaceSizeBytes = Number.POSITIVE_INFINITY;
    faults.failNext.length = 0;
  }

  /** Delays the end of all new writes. */
  stickDisk(durationMs: number): void {
    this.partitions.machine.disk.getStuck(durationMs);
  }

  /** Lets writes finish. */
  settle(): void {
    this.partitions.pass(SETTLE_MS);
  }

  client(name: string): Client {
    let client = this.clients.get(name);
    if (client === undefined) {
      client = { name, memberId: '', generationId: -1, instanceId: null, protocolType: 'consumer' };
      this.clients.set(name, client);
    }
    return client;
  }

  /** The member id with this name, such as `a.1`. */
  idOf(name: string): string {
    for (const [id, known] of this.#names) if (known === name) return id;
    return name;
  }

  /** Replaces member ids by their names. */
  named(memberId: string): string {
    return this.#names.get(memberId) ?? (memberId === '' ? '-' : memberId);
  }

  join(client: Client, request: Partial<JoinGroup>, done?: (joined: JoinedGroup) => void): ParkedRequest {
    this.waiting++;
    return this.coordinator.classic.join(
      {
        groupId: 'g',
        memberId: client.memberId,
        groupInstanceId: client.instanceId,
        clientId: client.name,
        clientHost: '/127.0.0.1',
        protocolType: client.protocolType,
        protocols: [],
        sessionTimeoutMs: 10_000,
        rebalanceTimeoutMs: 60_000,
        requiresKnownMemberId: true,
        canSkipAssignment: true,
        reason: null,
        ...request,
      },
      (joined) => {
        this.waiting--;
        this.#learn(client, joined);
        this.lines.push(`${client.name} ${this.#joined(joined)}`);
        done?.(joined);
      },
    );
  }

  sync(
    client: Client,
    assignments: readonly { readonly memberId: string; readonly assignment: Buffer }[],
    request: Partial<{ generationId: number; groupId: string; memberId: string; protocolName: string }> = {},
    done?: (synced: SyncedGroup) => void,
  ): ParkedRequest {
    this.waiting++;
    return this.coordinator.classic.sync(
      {
        groupId: 'g',
        generationId: client.generationId,
        memberId: client.memberId,
        groupInstanceId: client.instanceId,
        protocolType: client.protocolType,
        protocolName: null,
        assignments,
        ...request,
      },
      (synced) => {
        this.waiting--;
        this.lines.push(
          synced.errorCode === 0
            ? `${client.name} synced ${synced.protocolType}/${synced.protocolName} gets "${synced.assignment}"`
            : `${client.name} sync ${errorName(synced.errorCode)}`,
        );
        done?.(synced);
      },
    );
  }

  /** The response, which must have arrived when the call returns or when writes are done. */
  request<Reply>(call: (done: (response: Reply) => void) => void): Reply {
    let response: Reply | undefined;
    call((value) => {
      assert(response === undefined, 'answered twice');
      response = value;
    });
    if (response === undefined) this.settle();
    assert(response !== undefined, 'no answer');
    return response;
  }

  commit(request: Partial<CommitOffsets> & Pick<CommitOffsets, 'topics'>): readonly string[] {
    const committed = this.request<Parameters<Parameters<LocalGroupCoordinator['commitOffsets']>[1]>[0]>(
      (done) =>
        this.coordinator.commitOffsets(
          {
            groupId: 'g',
            generationId: -1,
            memberId: '',
            groupInstanceId: null,
            retentionTimeMs: -1,
            canMissGroup: true,
            ...request,
          },
          done,
        ),
    );
    return committed.topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, errorCode }) => `${name}-${partitionIndex} ${errorName(errorCode)}`),
    );
  }

  /** Milliseconds until each pending deadline, ascending. */
  deadlines(): readonly number[] {
    return this.#deadlines.leftMs();
  }

  /** Records that were written since the last call. */
  newRecords(): string[] {
    return this.#feed.take();
  }

  /** A record may contain an id before its client has got it. */
  takeLines(): string[] {
    const lines = this.lines.map((line) => {
      let named = line;
      for (const [id, name] of this.#names) named = named.replaceAll(id, name);
      return named.replaceAll(/-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '.?');
    });
    this.lines = [];
    return lines;
  }

  #learn(client: Client, { errorCode, memberId, generationId }: JoinedGroup): void {
    const isMember = errorCode === ErrorCode.NONE;
    if (!isMember && errorCode !== ErrorCode.MEMBER_ID_REQUIRED) return;
    client.memberId = memberId;
    if (isMember) client.generationId = generationId;
    if (this.#names.has(memberId)) return;
    const count = [...this.#names.values()].filter((name) => name.startsWith(`${client.name}.`)).length;
    this.#names.set(memberId, `${client.name}.${count + 1}`);
  }

  #joined(joined: JoinedGroup): string {
    const { errorCode, generationId, protocolType, protocolName, leader, memberId, members } = joined;
    const id = this.named(memberId);
    if (errorCode !== 0) return `join ${errorName(errorCode)} as ${id}`;
    const all = members.map((member) => {
      const instance = member.groupInstanceId === null ? '' : `(${member.groupInstanceId})`;
      return `${this.named(member.memberId)}${instance}`;
    });
    const list = all.length === 0 ? '' : ` members ${all.join(',')}`;
    const skip = joined.skipAssignment ? ' need not assign' : '';
    return `joined ${generationId} ${protocolType}/${protocolName} as ${id} leader ${this.named(leader)}${list}${skip}`;
  }

  /** Times are relative to the moment of the record, and left out where they are that moment. */
  #record(key: Buffer, value: Buffer | null, writtenMs: number): string {
    const record = decodeGroupRecord(key, value)!;
    const version = value === null ? '' : ` v${value.readInt16BE(0)}`;
    if (record.name === 'OffsetCommit') {
      const { group, topic, partition } = record.key;
      const where = `offset ${group} ${topic}-${partition}`;
      if (record.value === null) return `${where} deleted`;
      const { offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp } = record.value;
      const expires = expireTimestamp === -1 ? '' : ` expires after ${expireTimestamp - writtenMs} ms`;
      const committed =
        commitTimestamp === writtenMs ? '' : ` committed at ${commitTimestamp - writtenMs} ms`;
      const words = metadata.length > 30 ? `${metadata.length} characters` : `"${metadata}"`;
      return `${where}${version} = ${offset} epoch ${leaderEpoch} ${words}${committed}${expires}`;
    }
    assert(record.name === 'GroupMetadata');
    if (record.value === null) return `group ${record.key.group} deleted`;
    const { protocolType, generation, protocol, leader, members, currentStateTimestamp } = record.value;
    // While the assignment is awaited, the state is a moment older than the record.
    const isNew = members.length > 0 && writtenMs - currentStateTimestamp < 60_000;
    const since =
      isNew || currentStateTimestamp === writtenMs ? '' : ` since ${currentStateTimestamp - writtenMs} ms`;
    const all = members.map(({ memberId, groupInstanceId, assignment }) => {
      const instance = groupInstanceId === null ? '' : `(${groupInstanceId})`;
      return ` ${this.named(memberId)}${instance}"${assignment}"`;
    });
    const { lastTimeout } = record.value;
    const missed = lastTimeout === null ? '' : `, last member missed ${lastTimeout.missed}`;
    return `group ${record.key.group}${version} ${generation} ${protocolType}/${protocol} leader ${
      leader === null ? '-' : this.named(leader)
    }${all.join('')}${since}${missed}`;
  }
}

/** The metadata of a consumer. */
export function subscription(topics: readonly string[]): Buffer {
  return encodeConsumerProtocolSubscription({ topics: [...topics] });
}

export const errorNameOf = (errorCode: ErrorCode): string => errorName(errorCode);
