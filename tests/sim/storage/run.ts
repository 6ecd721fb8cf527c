/**
 * One seed of the storage simulation: several logs, a random load, crashes at any event, recovery (which may
 * crash too), and after each recovery a check of everything the model knows.
 */

import { RECORD_END_AFTER_MS } from '../../../storage/journal/end-recorder';
import { CLOSE_STALL_MS } from '../../../storage/store/closing';
import type { DiskStatistics } from '../disk/faults';
import { loseRandomEnd, restoreCleanMark } from '../disk/lost-ends';
import { check, Violation } from '../violation';
import { checkEntries, expectedBatches, fitting, request as send, verifyRead } from './checker';
import { damageOneBatch, damageOneFile } from './damage';
import { drawOperation, type StorageLoad } from './load';
import { type ModelLog, name } from './model';
import { LOG_OPERATIONS, tryAppend } from './operations';
import { isEverythingStored, StorageWorld } from './world';

export interface RunOptions {
  readonly seed: number;
  readonly isTracing?: boolean;
  readonly load?: Partial<StorageLoad>;
  /** Ends a process after this many operations; shrinking lowers it. */
  readonly operationsMax?: number;
  /** Ends every run with damage to a file, instead of some. */
  readonly isDamaged?: boolean;
  /** The disk has the file rules of Windows, and a virus scanner. */
  readonly isWindows?: boolean;
  /** See `WorldOptions`. */
  readonly hasFewDescriptors?: boolean;
}

/** Short, and damaged at the end. */
export const DAMAGE_RUN = { operationsMax: 60, isDamaged: true } as const;

export interface RunReport {
  readonly operations: number;
  readonly opens: number;
  readonly crashes: number;
  readonly logs: number;
  readonly compactions: number;
  readonly cachedCount: number;
  /** See `ErasureWatch`. */
  readonly erasureCrashes: number;
  readonly erasedCount: number;
  readonly damaged: number;
  readonly statistics: DiskStatistics;
  readonly traceHash: string;
  readonly failure: string | null;
  /** The last operations and reports, when tracing. */
  readonly lines: readonly string[];
}

const OPERATIONS_MIN = 300;
/** Mean time for which a disk does not answer. */
const STUCK_MS = 3_000;
const CRASHES_MIN = 2;

export function runStorage(options: RunOptions): RunReport {
  const world = new StorageWorld(options.seed, {
    isTracing: options.isTracing === true,
    isWindows: options.isWindows === true,
    hasFewDescriptors: options.hasFewDescriptors === true,
    ...(options.load === undefined ? {} : { load: options.load }),
  });
  let failure: string | null = null;
  let damaged = 0;
  try {
    damaged = playRun(world, options.operationsMax ?? OPERATIONS_MIN, options.isDamaged === true);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    failure = error instanceof Violation ? error.message : (error.stack ?? error.message);
  }
  const { statistics } = world.disk;
  return {
    operations: world.operationCount,
    opens: world.openCount,
    crashes: statistics.powerCuts + statistics.processDeaths,
    logs: world.logCount,
    compactions: world.compactions,
    cachedCount: world.cachedCount,
    erasureCrashes: world.erasure.crashCount,
    erasedCount: world.erasure.erasedCount,
    damaged,
    statistics,
    traceHash: world.scheduler.traceHash,
    failure,
    lines: world.lines,
  };
}

/** Returns how many files were damaged. */
function playRun(world: StorageWorld, operationsMin: number, isDamaged: boolean): number {
  const { random } = world;
  const crashCount = CRASHES_MIN + random.below(2);
  const perLife = Math.ceil(operationsMin / (crashCount + 1));
  for (let life = 0; life <= crashCount; life++) {
    openUntilOpen(world);
    // Reading everything is expensive; terms, offsets and sizes are compared at every open.
    if (random.chance(0.6)) verify(world);
    world.drawFaults();
    playLife(world, perLife);
    if (life < crashCount) endLife(world);
  }
  if (world.failure !== null) {
    world.crash('power');
    openUntilOpen(world);
  }
  world.calm();
  if (random.chance(0.25) || isDamaged) return damageAndReopen(world, damageOneFile);
  world.erasure.verify(world);
  reopen(world, false);
  verify(world);
  return random.chance(0.5) ? damageAndReopen(world, damageOneBatch) : forgetAndReopen(world);
}

/** An old clean mark must lose nothing, and a file that has lost its end must be reported. */
function forgetAndReopen(world: StorageWorld): number {
  const write = (): void => {
    for (const model of world.liveModels()) LOG_OPERATIONS.append!(world, model, world.logOf(model));
    world.store!.flushAll();
    settle(world);
  };
  write();
  world.crash('process');
  restoreCleanMark(world.disk);
  openUntilOpen(world);
  write();
  do world.pass(3 * RECORD_END_AFTER_MS);
  while (!world.disk.isIdle);
  return damageAndReopen(world, ({ disk, random }) => {
    const damage = loseRandomEnd(disk, random);
    world.note(() => damage);
  });
}

/** Opens the store; some of the recoveries crash on the way, a few of them several times. */
function openUntilOpen(world: StorageWorld): void {
  const { random } = world;
  for (let attempt = 1; ; attempt++) {
    world.wasOpenInterrupted = attempt > 1;
    const crashAfter = random.chance(0.3) ? random.below(80) : Number.POSITIVE_INFINITY;
    let outcome: Error | null | undefined;
    world.note(() => `open ${world.openCount + 1}`);
    if (random.chance(0.05)) {
      world.disk.faults.readErrorRate = 0.05;
      world.lifeFault = 'reads';
    }
    world.open((error) => {
      outcome = error;
    });
    for (let count = 0; outcome === undefined && count < crashAfter; count++) {
      check(count < 100_000 && world.step(), () => 'stuck: open');
    }
    if (outcome === undefined) {
      world.crash(random.chance(0.6) ? 'power' : 'process');
      continue;
    }
    if (outcome !== null) {
      const { message } = outcome;
      world.note(() => `open failed: ${message}`);
      check(world.lifeFault === 'reads', () => `open failed: ${message}`);
      world.crash('process');
      continue;
    }
    world.adopt(world.store!);
    world.calm();
    return;
  }
}

function playLife(world: StorageWorld, operations: number): void {
  const { random, load } = world;
  const firstAt = world.operationCount;
  while (world.operationCount < firstAt + operations) {
    if (world.failure !== null) {
      if (world.lifeFault === 'full' && random.chance(0.7)) {
        makeRoom(world);
        continue;
      }
      // Going on after a failed write would risk the stored data; the broker stops here too.
      world.operationCount = Math.max(world.operationCount, firstAt + operations);
      return;
    }
    playOperation(world);
    world.operationCount++;
    if (random.chance(load.stuckRate)) world.disk.getStuck(random.exponential(STUCK_MS));
    if (random.chance(0.2)) continue;
    world.store?.flush();
    if (random.chance(0.7)) for (let count = random.below(6); count > 0; count--) world.step();
    else world.pass(random.exponential(load.pauseMs) * 0.2);
  }
}

/** The full disk has space again: entries taken before must become durable now. */
function makeRoom(world: StorageWorld): void {
  const { random } = world;
  if (random.chance(0.5)) tryAppend(world);
  if (world.hadReserve) voteOnFullDisk(world);
  world.pass(random.exponential(20));
  world.note(() => 'room again');
  world.calm();
  world.runUntil(() => world.failure === null, 'healing');
  world.store!.flush();
  settle(world);
}

/** With a reserve, operations that need no space still complete on a full disk. */
function voteOnFullDisk(world: StorageWorld): void {
  const models = world.liveModels();
  if (models.length === 0) return;
  const model = world.random.pick(models);
  world.note(() => 'vote on a full disk');
  LOG_OPERATIONS.hardState!(world, model, world.logOf(model));
  world.store!.flush();
  world.runUntil(() => !model.hasUnstoredHardState, 'a vote on a full disk', 20_000);
}

function playOperation(world: StorageWorld): void {
  const { random, load } = world;
  const models = world.liveModels();
  if (models.length === 0 || (models.length < load.logCountMax && random.chance(0.05))) {
    world.addLog();
    return;
  }
  const operation = drawOperation(random, load);
  if (operation === 'pause') {
    world.pass(random.exponential(load.pauseMs));
    return;
  }
  if (operation === 'flush') {
    world.store!.flush();
    settle(world);
    return;
  }
  if (operation === 'reopen') {
    if (world.lifeFault !== 'none') return;
    reopen(world, random.chance(0.3));
    verify(world);
    return;
  }
  const model = random.pick(models);
  if (operation === 'recreate') {
    world.removeLog(model);
    if (random.chance(0.7)) world.addLog();
    return;
  }
  LOG_OPERATIONS[operation]!(world, model, world.logOf(model));
}

/** Waits until everything is durable, or until the store gives up. */
function settle(world: StorageWorld): void {
  world.runUntil(() => world.failure !== null || isEverythingStored(world), 'flush');
}

/** Closes in order and opens again; with `interrupts`, the close crashes at some event. */
function reopen(world: StorageWorld, interrupts: boolean): void {
  const { random } = world;
  let outcome: Error | null | undefined;
  const sinceMs = world.scheduler.nowMs;
  world.note(() => 'close');
  world.releaseHeld();
  world.store!.close((error) => {
    outcome = error;
  });
  const stepsMax = interrupts ? random.below(60) : 100_000;
  for (let count = 0; outcome === undefined && count < stepsMax; count++) {
    check(world.step(), () => 'stuck: close');
  }
  if (outcome === undefined) {
    check(interrupts, () => 'stuck: close');
    world.crash(random.chance(0.6) ? 'power' : 'process');
    openUntilOpen(world);
    return;
  }
  // A sync that failed under the last faults can be reported after their end. The world has checked that cause.
  if (outcome !== null && outcome.message === world.failure) {
    world.crash('power');
    openUntilOpen(world);
    reopen(world, interrupts);
    return;
  }
  check(outcome === null, () => `close failed: ${outcome?.message}`);
  check(world.unanswered === 0, () => `closed with ${world.unanswered} questions open`);
  check(world.disk.openHandleCount === 0, () => `closed with ${world.disk.openHandleCount} files open`);
  // A longer close leaves the rest to the journal and writes no mark.
  const wasInTime = world.scheduler.nowMs - sinceMs < CLOSE_STALL_MS;
  world.settleAll();
  world.crash(random.chance(0.5) ? 'power' : 'process');
  openUntilOpen(world);
  check(
    world.store!.wasClean || world.wasOpenInterrupted || !wasInTime,
    () => 'closed in order, but opened as after a crash',
  );
  if (wasInTime) world.verifySavedStates();
}

function endLife(world: StorageWorld): void {
  const { random } = world;
  if (world.failure === null && random.chance(0.4)) {
    tearWrite(world);
    return;
  }
  if (world.failure === null && random.chance(0.3)) approachErasure(world);
  else for (let count = random.pick([0, 3, 10, 40]); count > 0; count--) world.step();
  world.crash(random.chance(0.75) ? 'power' : 'process');
}

/** Deletes a log, and appends to the others until the erasure is overwriting the journal. */
function approachErasure(world: StorageWorld): void {
  const { erasure, random } = world;
  const removed = world.addLog();
  LOG_OPERATIONS.append!(world, removed, world.logOf(removed));
  world.store!.flushAll();
  world.pass(1);
  world.removeLog(removed);
  world.store!.flush();
  world.pass(world.load.erasureDelayMs);
  let skippedCount = random.below(4);
  for (let count = 0; count < 300 && world.failure === null; count++) {
    if (erasure.isOverwriting && skippedCount-- === 0) return;
    if (random.chance(0.1)) tryAppend(world);
    world.store!.flush();
    world.step();
  }
}

/**
 * Ends the process while the journal is written with entries of every log, perhaps
 * with a small one beside it.
 */
function tearWrite(world: StorageWorld): void {
  const { random } = world;
  for (const model of world.liveModels()) {
    LOG_OPERATIONS.hardState!(world, model, world.logOf(model));
    LOG_OPERATIONS.append!(world, model, world.logOf(model));
  }
  world.store!.flush();
  for (let count = 0; count < 40 && !world.disk.isWritingDirectly; count++) world.step();
  if (random.chance(0.5)) {
    for (const model of world.liveModels()) LOG_OPERATIONS.hardState!(world, model, world.logOf(model));
    world.store!.flush();
    for (let count = random.below(3); count > 0; count--) world.step();
  }
  if (random.chance(0.5)) return world.crash('power');
  world.crash('process');
  // The process may have found data in the drive's cache that is lost with the power.
  openUntilOpen(world);
  for (let count = random.pick([0, 3, 10, 40]); count > 0; count--) world.step();
  world.crash('power');
}

/** Reads everything back: every entry, every batch, every term. */
function verify(world: StorageWorld): void {
  for (const model of world.liveModels()) {
    // The first reader of damage reports it; the second one knows.
    const readings = [verifyEntries, verifyBatches];
    if (world.random.chance(0.5)) readings.reverse();
    for (const verifyAll of readings) verifyAll(world, model);
  }
}

function verifyEntries(world: StorageWorld, model: ModelLog): void {
  const log = world.logOf(model);
  let fromIndex = log.firstIndex;
  let isDone = fromIndex > log.lastIndex;
  const next = (): void => {
    const requested = send(model, log);
    const from = fromIndex;
    const responded = world.question(() => `verify ${name(model.key)} entries from ${from}`);
    log.readEntries(from, 20_000, (error, entries) => {
      responded(() => checkEntries(requested, from, error, entries, world.isFaulty));
      if (error === null && entries.length > 0) fromIndex = entries.at(-1)!.index + 1;
      isDone = error !== null || entries.length === 0 || fromIndex > log.lastIndex;
      if (!isDone) next();
    });
  };
  if (!isDone) next();
  world.runUntil(() => isDone, 'reading entries');
}

function verifyBatches(world: StorageWorld, model: ModelLog): void {
  const log = world.logOf(model);
  let isDone = log.startOffset === log.endOffset;
  let offset = log.startOffset;
  const next = (): void => {
    const requested = send(model, log);
    const request = { offset, endOffset: model.endOffset, sizeBytesMax: 20_000, atLeastOne: true };
    const before = expectedBatches(requested, offset, request.endOffset);
    const responded = world.question(() => `verify ${name(model.key)} from offset ${request.offset}`);
    log.read(request, (error, result) => {
      const sizeBytes = error === null ? result.sizeBytes : 0;
      const expected = fitting(requested, request, before, error === null ? result : null);
      responded(() => {
        verifyRead(requested, request, expected, error, result, world.isFaulty);
        if (error === null) result.release();
      });
      let read = 0;
      for (let at = 0; at < expected.length && read < sizeBytes; at++) {
        read += expected[at]!.bytes.length;
        offset = expected[at]!.nextOffset;
      }
      isDone = read === 0 || offset >= model.endOffset;
      if (!isDone) next();
    });
  };
  if (!isDone) next();
  world.runUntil(() => isDone, 'reading batches');
}

/**
 * Damages one file at rest: the log may then miss entries, but must report that and serve none that is wrong.
 */
function damageAndReopen(world: StorageWorld, damage: (world: StorageWorld) => void): number {
  world.store!.flush();
  settle(world);
  if (world.failure !== null) return 0;
  // The mark follows the last journal write within ten idle milliseconds; damage before that is a double
  // fault. A stuck disk may still have the last truncation in flight, which nothing reports.
  do world.pass(100);
  while (!world.disk.isIdle);
  world.settleAll();
  world.crash('process');
  damage(world);
  for (const model of world.models.values()) model.isDamaged = true;
  let outcome: Error | null | undefined;
  world.open((error) => {
    outcome = error;
  });
  world.runUntil(() => outcome !== undefined, 'opening a damaged store');
  if (outcome instanceof Error) {
    const { message } = outcome;
    check('code' in outcome, () => `a damaged store refused to open without a code: ${message}`);
    world.note(() => `refused: ${message}`);
    return 1;
  }
  world.adopt(world.store!);
  // A reader that starts in the middle meets other batches first.
  for (const model of world.liveModels()) LOG_OPERATIONS.read!(world, model, world.logOf(model));
  verify(world);
  return 1;
}
