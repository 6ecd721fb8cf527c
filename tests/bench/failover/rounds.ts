/** Runs the applications on one cluster, and ends and restarts one broker in each round. */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { latestTimestamp, listOffsets } from '../../../src/client/admin/offsets';
import { describeQuorum } from '../../../src/client/admin/quorum';
import type { Cluster } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';
import { waitUntil } from '../../support/wait';
import { makeTopic, restoreLeaders } from '../cluster/failover';
import { clusterAt } from '../group-load';
import { Application, CLIENTS, RAW } from './clients';
import type { Losses, Period, Schedule } from './history';
import type { Measurement, Phase, Waits } from './report';

/** Three brokers, numbered from 1. */
export interface Subject {
  readonly addresses: string;
  readonly pids: readonly number[];
  start(ids: readonly number[]): Promise<unknown>;
  end(signal: NodeJS.Signals, ids?: readonly number[]): Promise<void>;
}

export interface Plan extends Schedule {
  readonly clients: readonly string[];
  /** One for each round: KILL, TERM or STOP. */
  readonly signals: readonly string[];
  readonly isTuned: boolean;
  readonly warmUpMs: number;
  /** The broker returns after this time even if a client has not recovered. */
  readonly outageMsMax: number;
  /** For the events and logs of the clients. */
  readonly folder: string;
}

const GROUP_COORDINATOR = 1;
const TRANSACTION_COORDINATOR = 2;
/** The broker that fails in each round. null: the controller. */
const VICTIMS = [GROUP_COORDINATOR, TRANSACTION_COORDINATOR, null, 3];
const TRANSACTION_PARTITIONS = 3;
/** franz-go can defer a refresh of its metadata for 5 s, and then keeps the result for 5 s. Neither may delay the next round. */
const CALM_MS = 10_000;
/** A random addition to the calm keeps the signal out of step with the clients' timers. */
const JITTER_MS = 1_000;
const POLL_MS = 200;
const START_MS_MAX = 180_000;
/** A client that makes no progress for this long, although all brokers run, hangs. */
const HANG_MS = 75_000;

interface Event extends Period {
  readonly name: string;
  /** By client and partition, whether the failed broker was the leader. null: no broker became unavailable at once. */
  readonly isAffected: ReadonlyMap<string, readonly boolean[]> | null;
}

export async function withCluster<T>(addresses: string, use: (cluster: Cluster) => Promise<T>): Promise<T> {
  const cluster = clusterAt(addresses);
  try {
    return await use(cluster);
  } finally {
    await cluster.close();
  }
}

/** A group id or transactional id whose coordinator is this broker. */
async function keyAt(
  cluster: Cluster,
  type: 'group' | 'transaction',
  prefix: string,
  id: number,
): Promise<string> {
  for (let count = 0; count < 1_000; count++) {
    const key = `${prefix}-${count}`;
    if ((await cluster.retrying(() => cluster.findCoordinator(type, key))).nodeId === id) return key;
  }
  throw new Error(`Broker ${id} coordinates no ${type}`);
}

export async function startApplications(
  bootstrap: string,
  plan: Pick<Plan, 'clients' | 'folder' | 'isTuned' | keyof Schedule>,
): Promise<Application[]> {
  const { clients, folder, isTuned, partitions, rate } = plan;
  return withCluster(bootstrap, async (cluster) => {
    const topics = new Map(clients.map((topic) => [topic, partitions]));
    for (const topic of clients)
      if (topic !== RAW) topics.set(`${topic}-transactions`, TRANSACTION_PARTITIONS);
    for (const [topic, count] of topics) await makeTopic(cluster, topic, count);
    // Creates the internal topics, whose leaders must be the preferred ones before the ids are chosen.
    for (const type of ['group', 'transaction'] as const)
      await cluster.retrying(() => cluster.findCoordinator(type, 'first'));
    await restoreLeaders(bootstrap, null);
    // A broker of Kafka may not know a new topic yet, which ends KafkaJS.
    for (const address of bootstrap.split(','))
      await withCluster(address, (one) =>
        waitUntil(`${address} to know all topics`, async () =>
          (await one.describe([...topics.keys()])).topics.every(({ errorCode }) => errorCode === 0),
        ),
      );
    const applications: Application[] = [];
    for (const topic of clients) {
      const group = await keyAt(cluster, 'group', topic, GROUP_COORDINATOR);
      const transactionalId = await keyAt(cluster, 'transaction', topic, TRANSACTION_COORDINATOR);
      const workload = { bootstrap, topic, partitions, rate, group, transactionalId, isTuned };
      applications.push(new Application(topic, workload, folder));
    }
    return applications;
  });
}

/**
 * Waits until all clients, except those that hang, have completed work that is due from now on. Returns those that have not.
 */
export async function catchUp(
  applications: readonly Application[],
  timeoutMs: number,
  hanging: readonly string[] = [],
): Promise<string[]> {
  const sinceMs = Date.now();
  for (;;) {
    await pause(POLL_MS);
    const behind = applications.flatMap((application) => {
      const { client, history } = application;
      application.update();
      return [
        ...(history.hasCaughtUp('ack', sinceMs) ? [] : [`${client} producer`]),
        ...(client === RAW || history.hasCaughtUp('read', sinceMs) ? [] : [`${client} consumer`]),
        ...(client === RAW || history.hasCommittedSince(sinceMs) ? [] : [`${client} transaction`]),
      ];
    });
    if (behind.every((role) => hanging.includes(role)) || Date.now() > sinceMs + timeoutMs) return behind;
  }
}

/** Returns the share of the processors' time that was idle meanwhile. */
async function idleShareDuring(durationMs: number): Promise<number> {
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0);
  const beforeMs = idleMs();
  await pause(durationMs);
  return (idleMs() - beforeMs) / durationMs / cpus().length;
}

/** The broker that fails in this round, its roles, and the partitions that it leads. */
async function chooseVictim(cluster: Cluster, applications: readonly Application[], round: number) {
  const controllerId = (await describeQuorum(cluster)).leaderId;
  const id = VICTIMS[round % VICTIMS.length] ?? controllerId;
  const roles = new Set(id === controllerId ? ['controller'] : []);
  const isLed = new Map<string, boolean[]>();
  for (const { client, workload } of applications) {
    const { partitions } = await cluster.topic(workload.topic);
    isLed.set(
      client,
      partitions.map(({ leaderId }) => leaderId === id),
    );
    for (const [type, key] of [
      ['group', workload.group],
      ['transaction', workload.transactionalId],
    ] as const)
      if ((await cluster.findCoordinator(type, key)).nodeId === id) roles.add(`${type} coordinator`);
  }
  return { id, isLed, description: [`broker ${id}`, ...roles].join(', ') };
}

function waitsOf({ client, history }: Application, event: Event): Waits {
  const isAffected = event.isAffected?.get(client);
  const isReal = client !== RAW;
  // A client that recovers only through the broker's return has not failed over.
  const inTime = (ms: number): number => (ms <= event.toMs - event.fromMs ? ms : Number.POSITIVE_INFINITY);
  return {
    ack: isAffected ? inTime(history.untilNewRecord('ack', event.fromMs, isAffected)) : null,
    read: isAffected && isReal ? inTime(history.untilNewRecord('read', event.fromMs, isAffected)) : null,
    commit: isAffected && isReal ? inTime(history.untilNewCommit(event.fromMs)) : null,
    longestAck: history.longestWait('ack', event),
    longestRead: isReal ? history.longestWait('read', event) : null,
    longestCommit: isReal ? history.longestCommitGap(event) : null,
  };
}

async function runRound(
  subject: Subject,
  applications: readonly Application[],
  plan: Plan,
  round: number,
  previous: { readonly endMs: number; readonly hanging: readonly string[] },
) {
  const signal = `SIG${plan.signals[round]}` as NodeJS.Signals;
  const turn = plan.signals.slice(0, round).filter((other) => other === plan.signals[round]).length;
  const { description, id, isLed } = await withCluster(subject.addresses, (cluster) =>
    chooseVictim(cluster, applications, turn),
  );
  const idleShare = await idleShareDuring(CALM_MS + Math.random() * JITTER_MS);
  const pid = subject.pids[id - 1]!;
  const signalMs = Date.now();
  if (signal === 'SIGSTOP') process.kill(pid, signal);
  else await subject.end(signal, [id]);
  const behind = await catchUp(applications, plan.outageMsMax, previous.hanging);
  const returnMs = Date.now();
  if (signal === 'SIGSTOP') {
    process.kill(pid, 'SIGCONT');
    // A resumed broker first reports its old state, in which it leads and is in sync.
    await pause(2_000);
  } else await subject.start([id]);
  await restoreLeaders(subject.addresses, null);
  const hanging = await catchUp(applications, HANG_MS, previous.hanging);
  const endMs = Date.now();
  const events: Event[] = [
    { name: 'no fault', fromMs: previous.endMs, toMs: signalMs, isAffected: null },
    { name: signal, fromMs: signalMs, toMs: returnMs, isAffected: signal === 'SIGTERM' ? null : isLed },
    {
      name: signal === 'SIGSTOP' ? 'SIGCONT' : 'return',
      fromMs: returnMs,
      toMs: endMs,
      isAffected: null,
    },
  ];
  const note = behind.length === 0 ? '' : `; still waiting when it returned: ${behind.join(', ')}`;
  return {
    events,
    endMs,
    hanging,
    summary: `${description}; ${Math.round(100 * idleShare)} % idle before${note}`,
  };
}

/** By partition, the numbers in the committed records of a topic. */
async function readNumbers(cluster: Cluster, topic: string): Promise<number[][]> {
  const endOffsets = await cluster.retryingOn(topic, (found) => listOffsets(cluster, found, latestTimestamp));
  const positions = [...endOffsets].map(([partition, endOffset]) => ({
    topic,
    partition,
    offset: 0,
    endOffset,
  }));
  const numbers = positions.map((): number[] => []);
  const reader = new Reader(cluster, positions, { isolation: 'read_committed', waitMs: 100 });
  const deadlineMs = Date.now() + HANG_MS;
  // A producer that hangs inside a transaction keeps the reader from the end.
  while (!reader.isAtEnd && Date.now() < deadlineMs)
    for (const { partition, value } of await reader.poll()) numbers[partition]!.push(Number(String(value)));
  return numbers;
}

/** @param onPhase  Called after each round, with a description of the failed broker. */
export async function measure(
  subject: Subject,
  plan: Plan,
  onPhase: (phase: Phase, summary: string) => void,
): Promise<Omit<Measurement, 'build'>> {
  mkdirSync(plan.folder, { recursive: true });
  const eventsFile = join(plan.folder, 'phases.events');
  writeFileSync(eventsFile, '');
  const applications = await startApplications(subject.addresses, plan);
  const silent = await catchUp(applications, START_MS_MAX);
  if (silent.length > 0)
    throw new Error(`These have not started within ${START_MS_MAX} ms: ${silent.join(', ')}`);
  await pause(plan.warmUpMs);
  await restoreLeaders(subject.addresses, null);
  const phases: Phase[] = [];
  let previous = { endMs: Date.now(), hanging: [] as string[] };
  for (const round of plan.signals.keys()) {
    const { endMs, events, hanging, summary } = await runRound(subject, applications, plan, round, previous);
    for (const event of events) {
      const hangs = event === events.at(-1) ? hanging.filter((role) => !previous.hanging.includes(role)) : [];
      const clients = applications.map((application) => {
        const { client, history } = application;
        const own = hangs.filter((role) => role.startsWith(`${client} `));
        const errors = [
          ...history.errors(event),
          ...own.map((role) => `${role} hangs although all brokers run`),
        ];
        return { client, waits: waitsOf(application, event), errors };
      });
      phases.push({ event: event.name, clients });
      onPhase(phases.at(-1)!, summary);
      appendFileSync(eventsFile, `${event.name} ${event.fromMs} ${event.toMs} ${summary}\n`);
    }
    previous = { endMs, hanging };
  }
  // The clients keep running while the topics are read, so that they leave no transaction open.
  const losses = new Map<string, Losses & { isIdempotent: boolean }>();
  await withCluster(subject.addresses, async (cluster) => {
    for (const { client, history, workload } of applications.filter(({ client }) => client !== RAW)) {
      const log = await readNumbers(cluster, workload.topic);
      const transactionLog = await readNumbers(cluster, `${workload.topic}-transactions`);
      losses.set(client, {
        ...history.losses(log, transactionLog),
        isIdempotent: CLIENTS[client]!.isIdempotent,
      });
    }
  });
  for (const application of applications) application.stop();
  return { phases, losses };
}
