import {
  EXTRA_US_MAX,
  PIPELINED_US_MAX,
  PIPELINED_US_MIN,
  TURN_US_MAX,
  TURN_US_MIN,
  TurnBudget,
  type TurnTaker,
} from '../../../src/server/turn-budget';

/** An event loop whose clock moves only with the requests, and with the other work that a test adds. */
function eventLoop(needsShortTurns?: () => boolean) {
  let nowUs = 0;
  const planned: (() => void)[] = [];
  const started: TurnTaker[] = [];
  const budget = new TurnBudget(
    {
      endOfTurn: (run) => planned.push(run),
      monotonic: { nowMs: () => nowUs / 1000 },
    },
    needsShortTurns,
  );
  return {
    connect(
      requestUs: number,
      waitingCount = Number.POSITIVE_INFINITY,
      sizeBytes = 10_000,
      isFetching = true,
      isProduce = false,
    ) {
      const client = {
        virtualUs: budget.virtualUs,
        extraUs: 0,
        lightTurn: -1,
        lightUntilUs: TURN_US_MAX,
        recentUs: 0,
        /** Added to the next request. */
        pauseUs: 0,
        awaitsTurn: false,
        dueUs: 0,
        waitingSinceMs: 0,
        isFetching,
        waitingCount,
        usedUs: 0,
        begin(): void {
          for (; client.waitingCount > 0; client.waitingCount--) {
            if (!budget.admits(client)) return budget.wait(client);
            const elapsedUs = requestUs + client.pauseUs;
            client.pauseUs = 0;
            nowUs += elapsedUs;
            client.usedUs += elapsedUs;
            started.push(client);
            budget.spend(client, elapsedUs, sizeBytes, isProduce);
          }
        },
      };
      client.begin();
      return client;
    },
    /** Returns the client of each request that started in the last of the turns. */
    run(turnCount: number, otherWorkUs = 0): readonly TurnTaker[] {
      for (let turn = 0; turn < turnCount; turn++) {
        started.length = 0;
        nowUs += otherWorkUs;
        for (const run of planned.splice(0)) run();
      }
      return started;
    },
  };
}

type Client = ReturnType<ReturnType<typeof eventLoop>['connect']>;

/** Each client that has no request waiting sends one. */
function sendNext(clients: readonly Client[]): void {
  for (const client of clients.filter(({ waitingCount }) => waitingCount === 0)) {
    client.waitingCount = 1;
    client.begin();
  }
}

test('a client that sends one small request in each turn never waits', () => {
  const loop = eventLoop();
  for (let turn = 0; turn < 100; turn++, loop.run(1)) expect(loop.connect(100, 1).waitingCount).toBe(0);
});

test('light clients do not make the turns longer while large requests wait to be read', () => {
  let needsShortTurns = false;
  const loop = eventLoop(() => needsShortTurns);
  const clients = Array.from({ length: 400 }, () => loop.connect(50));
  expect(loop.run(100).length).toBeGreaterThan(20);
  needsShortTurns = true;
  for (const client of clients) client.usedUs = 0;
  expect(loop.run(1_000)).toHaveLength(TURN_US_MIN / 50);
  expect(clients.filter(({ usedUs }) => usedUs === 0)).toEqual([]);
});

test.each([1, 10, 200])(
  'beside %d heavy clients, turns stay short and a small client goes first',
  (count) => {
    const loop = eventLoop();
    const small = loop.connect(250, 1);
    for (let at = 0; at < count; at++) loop.connect(TURN_US_MIN);
    loop.run(count);
    for (let request = 0; request < 10; request++) {
      expect(loop.run(2 * count + 2 + request)).toHaveLength(1);
      small.waitingCount = 1;
      small.begin();
      expect(loop.run(1)[0]).toBe(small);
    }
  },
);

test('heavy clients get equal time, whatever their requests cost and however long they were idle', () => {
  const loop = eventLoop();
  const late = loop.connect(300, 0);
  const clients = [late, loop.connect(20), loop.connect(5000)];
  loop.run(1000);
  for (const client of clients) client.usedUs = 0;
  late.waitingCount = Number.POSITIVE_INFINITY;
  late.begin();
  loop.run(1000);
  for (const { usedUs } of clients) expect(usedUs / late.usedUs).toBeCloseTo(1, 1);
});

test.each([100, 400])(
  'beside %d busy clients, a costly one starts a request about once a second',
  (count) => {
    const loop = eventLoop();
    const wide = loop.connect(20_000, Number.POSITIVE_INFINITY, 200_000);
    const others = Array.from({ length: count }, () => loop.connect(250, 1));
    // Ten seconds, in turns of 25 ms.
    for (let turn = 0; turn < 400; turn++, loop.run(1, 20_800)) sendNext(others);
    expect(wide.usedUs / 20_000).toBeGreaterThanOrEqual(8);
    expect(wide.usedUs / 20_000).toBeLessThanOrEqual(11);
  },
);

test('a stream of new connections does not starve an old one', () => {
  const loop = eventLoop();
  const old = loop.connect(TURN_US_MIN, 5);
  for (let turn = 0; turn < 100; turn++, loop.run(1)) loop.connect(TURN_US_MIN, 1);
  expect(old.waitingCount).toBe(0);
});

test('the budget grows with the other work of a turn, up to a limit, and shrinks again', () => {
  const loop = eventLoop();
  loop.connect(250);
  const budgetsUs = [0, 24_000, 1e6, 0].map((otherWorkUs) => loop.run(3, otherWorkUs).length * 250);
  expect(budgetsUs).toEqual([TURN_US_MIN, 5000, TURN_US_MAX, TURN_US_MIN]);
});

test.each([
  [44_000, 0],
  [45_000, 1],
  [84_000, 40],
  [400_000, EXTRA_US_MAX / 250],
])(
  'after %i µs of other work, %i further requests pass the fetches, in their order',
  (otherWorkUs, count) => {
    const loop = eventLoop();
    for (let at = 0; at < 500; at++) loop.connect(250);
    const others: TurnTaker[] = Array.from({ length: 200 }, () => loop.connect(250, 1, 10_000, false));
    loop.run(1);
    const started = loop.run(1, otherWorkUs).map((taker) => others.indexOf(taker));
    expect(started).toEqual([...Array(TURN_US_MAX / 250).fill(-1), ...Array(count).keys()]);
  },
);

test('the last in the queue passes the fetches too', () => {
  const loop = eventLoop();
  for (let at = 0; at < 500; at++) loop.connect(250);
  const last = loop.connect(250, 1, 10_000, false);
  loop.run(1);
  expect(loop.run(1, 45_000).at(-1)).toBe(last);
});

test.each([
  [44_000, 0],
  [45_000, 1],
  [400_000, 1],
])('after %i µs of other work, a turn inspects a waiting fetch %i times', (otherWorkUs, count) => {
  const loop = eventLoop();
  for (let at = 0; at < 500; at++) loop.connect(250, 1, 10_000, false);
  const get = jest.fn(() => true);
  Object.defineProperty(loop.connect(250), 'isFetching', { get });
  loop.run(1);
  loop.run(1, otherWorkUs);
  expect(get).toHaveBeenCalledTimes(count);
});

test.each([
  [5, 1000],
  [1000, 5],
])('with %i requests, and fetches after the first %i, five start in the extra time', (count, otherCount) => {
  const loop = eventLoop();
  for (let at = 0; at < 500; at++) loop.connect(250);
  const client = loop.connect(250, count);
  Object.defineProperty(client, 'isFetching', { get: () => count - client.waitingCount >= otherCount });
  loop.run(1);
  expect(loop.run(1, 400_000).filter((taker) => taker === client)).toHaveLength(5);
});

test('producers get equal extra time, whatever their requests cost and however late they connect', () => {
  const loop = eventLoop();
  const clients = Array.from({ length: 1000 }, () => loop.connect(250, 1));
  const run = (): void => {
    for (let turn = 0; turn < 100; turn++, loop.run(1, 150_000)) sendNext(clients);
  };
  const connect = (requestUs: number) => loop.connect(requestUs, Number.POSITIVE_INFINITY, 50_000, false);
  const early = [connect(250), connect(2000)];
  run();
  for (const client of early) client.usedUs = 0;
  const late = connect(1000);
  run();
  for (const { usedUs } of early) expect(usedUs / late.usedUs).toBeCloseTo(1, 1);
});

test('a costly fetch does not use up the time of the other requests', () => {
  const loop = eventLoop();
  for (let at = 0; at < 10; at++) loop.connect(50_000, 1);
  for (let at = 0; at < 100; at++) loop.connect(250, 1, 10_000, false);
  loop.run(1);
  expect(loop.run(1, 84_000).map(({ isFetching }) => isFetching)).toEqual([true, ...Array(40).fill(false)]);
});

describe.each([
  [300, 100],
  [500, 200],
  [1000, 150],
  [1000, 1],
])('after long turns with %i consumers and %i producers of each size', (consumerCount, producerCount) => {
  function afterLongTurns(longCount: number) {
    const loop = eventLoop();
    const connect = (length: number, requestUs: number, isFetching: boolean) =>
      Array.from({ length }, () => loop.connect(requestUs, 1, 10_000, isFetching));
    const consumers = connect(consumerCount, 250, true);
    const [small, large] = [connect(producerCount, 250, false), connect(producerCount, 1000, false)];
    const clients = [...consumers, ...small, ...large];
    const run = (turnCount: number, otherWorkUs: number): void => {
      for (let turn = 0; turn < turnCount; turn++, loop.run(1, otherWorkUs)) sendNext(clients);
    };
    run(longCount, 150_000);
    return { run, clients, consumers, small, large };
  }
  const leastUs = (clients: readonly Client[]): number => Math.min(...clients.map(({ usedUs }) => usedUs));

  test('the producers have had their share of all time, and the consumers an equal share of the rest', () => {
    const { clients, consumers, large, small } = afterLongTurns(400);
    const meanUs = (some: readonly Client[]): number =>
      some.reduce((sum, { usedUs }) => sum + usedUs, 0) / some.length;
    expect(leastUs([...small, ...large])).toBeGreaterThan(0.9 * meanUs(clients));
    expect(leastUs(consumers)).toBeGreaterThan(0.9 * meanUs(consumers));
    expect(meanUs(consumers)).toBeGreaterThan((0.9 * 400 * TURN_US_MAX) / clients.length);
  });

  test.each([40, 400])('nobody pays for the extra time of %i turns once they are shorter', (longCount) => {
    const { clients, run } = afterLongTurns(longCount);
    for (const client of clients) client.usedUs = 0;
    // The time for five large requests of each client. One may have just started, and one may be about to.
    run((clients.length * 5000) / TURN_US_MAX, 44_000);
    expect(leastUs(clients)).toBeGreaterThanOrEqual(3000);
  });
});

test('many light clients start one request each in the same turn, up to the longest turn', () => {
  const loop = eventLoop();
  const clients = Array.from({ length: 250 }, () => loop.connect(TURN_US_MAX / 100, 1));
  expect(clients.filter(({ waitingCount }) => waitingCount === 0)).toHaveLength(100);
  expect([loop.run(1).length, loop.run(1).length]).toEqual([100, 50]);
});

test.each([
  [50, 10_000, PIPELINED_US_MIN / 50],
  [200, 10_000, 10],
  [500, 100, PIPELINED_US_MAX / 500],
  [500, 10_000, 1],
  [1200, 100, 1],
])('of pipelined requests of %d µs and %d bytes, %d start in each turn', (requestUs, sizeBytes, count) => {
  const loop = eventLoop();
  loop.connect(requestUs, 1000, sizeBytes);
  expect(loop.run(5)).toHaveLength(count);
});

test.each([
  [500, 32 << 10, PIPELINED_US_MAX / 500],
  [500, (32 << 10) + 1, 1],
  [1200, 10_000, 1],
])(
  'of pipelined Produce requests of %d µs and %d bytes, %d start in each turn',
  (requestUs, sizeBytes, count) => {
    const loop = eventLoop();
    loop.connect(requestUs, 1000, sizeBytes, false, true);
    expect(loop.run(5)).toHaveLength(count);
  },
);

test('many producers of small compressed requests make turns no longer than two do', () => {
  const loop = eventLoop();
  const clients = Array.from({ length: 50 }, () => loop.connect(500, 1, 15_000, false, true));
  for (let turn = 0; turn < 100; turn++, loop.run(1)) sendNext(clients);
  sendNext(clients);
  expect(loop.run(1)).toHaveLength(PIPELINED_US_MAX / 500);
});

test('beside pipelined Produce requests, a small client starts in the next turn', () => {
  const loop = eventLoop();
  const small = loop.connect(100, 1);
  for (let at = 0; at < 2; at++) loop.connect(500, Number.POSITIVE_INFINITY, 15_000, false, true);
  for (let request = 0; request < 10; request++) {
    loop.run(2);
    small.waitingCount = 1;
    small.begin();
    loop.run(1);
    expect(small.waitingCount).toBe(0);
  }
});

test.each([150, 190])(
  'clients with requests of %d µs get no more time than slightly costlier ones',
  (lightUs) => {
    const loop = eventLoop();
    const clients = Array.from({ length: 80 }, (_, at) => loop.connect(at % 2 === 0 ? lightUs : 260, 1));
    for (let turn = 0; turn < 3000; turn++, loop.run(1)) sendNext(clients);
    expect(clients[0]!.usedUs / clients[1]!.usedUs).toBeLessThan(1.2);
  },
);

test.each([1, 2])(
  'a light client does not pay for pauses of the process in %d of its requests',
  (pauseCount) => {
    const loop = eventLoop();
    const clients = Array.from({ length: 100 }, () => loop.connect(200, Number.POSITIVE_INFINITY, 200));
    const unlucky = clients[50]!;
    loop.run(50);
    const overtakenBy = (): number => {
      let count = 0;
      for (let started = loop.run(1); !started.includes(unlucky); started = loop.run(1))
        count += started.length;
      return count;
    };
    for (let at = 0; at < pauseCount; at++) {
      unlucky.pauseUs = 20_000;
      overtakenBy();
    }
    expect(overtakenBy()).toBeLessThan(10 * clients.length);
  },
);

test('a client whose small requests are costly every other time gets no more than its share', () => {
  const loop = eventLoop();
  const [steady, uneven] = [loop.connect(2000), loop.connect(1500, Number.POSITIVE_INFINITY, 100)];
  for (let turn = 0, count = 0; turn < 3000; turn++) {
    if (loop.run(1).includes(uneven) && ++count % 2 === 0) uneven.pauseUs = 20_000;
  }
  expect(uneven.usedUs / steady.usedUs).toBeLessThan(1.2);
});

test('a producer does not wait for a round of costly long polls that were idle for longer', () => {
  const loop = eventLoop();
  const consumers = Array.from({ length: 100 }, () => loop.connect(1500, 1, 33_000));
  loop.run(200);
  const producers = [300, 150].map((requestUs) => loop.connect(requestUs, 20));
  loop.run(200);
  for (const client of [...consumers, ...producers]) {
    client.waitingCount = 1;
    client.begin();
  }
  loop.run(3);
  expect(producers.map(({ waitingCount }) => waitingCount)).toEqual([0, 0]);
});

describe('the accounts of a connection', () => {
  const takerWith = (fields: Partial<TurnTaker>): TurnTaker => ({
    virtualUs: 0,
    extraUs: 0,
    lightTurn: -1,
    lightUntilUs: TURN_US_MAX,
    recentUs: 0,
    awaitsTurn: false,
    dueUs: 0,
    waitingSinceMs: 0,
    isFetching: true,
    begin() {},
    ...fields,
  });
  const newBudget = () => new TurnBudget({ endOfTurn() {}, monotonic: { nowMs: () => 0 } });

  test.each([
    [1, 0, 0, { virtualUs: 10, recentUs: 10 }],
    [9_000, 100, 0, { virtualUs: 200, recentUs: 200 }],
    [9_000, 100, 300, { virtualUs: 600, recentUs: 600 }],
    [9_000, 50_000, 300, { virtualUs: 5_000, recentUs: 5_000 }],
    [50, 100, 1_000, { virtualUs: 50, recentUs: 800 }],
  ])('%i µs for %i bytes, after a charge of %i µs, make %j', (handlerUs, sizeBytes, recentUs, expected) => {
    const taker = takerWith({ recentUs });
    newBudget().spend(taker, handlerUs, sizeBytes);
    expect(taker).toMatchObject(expected);
  });

  test.each([
    [11_000, 100, 11_100],
    [0, 100, 9_600],
    [11_000, 5_000, 13_000],
  ])('at 10,000 µs, one that has used %i and was charged %i is due at %i', (virtualUs, recentUs, dueUs) => {
    const budget = newBudget();
    const taker = takerWith({ virtualUs, recentUs });
    budget.virtualUs = 10_000;
    budget.wait(taker);
    expect(taker).toMatchObject({ dueUs, waitingSinceMs: Number.POSITIVE_INFINITY });
  });

  test('connections that are due at the same time start in the order of their arrival, without a claim to more', () => {
    const turns: (() => void)[] = [];
    const budget = new TurnBudget({
      endOfTurn: (run) => void turns.push(run),
      monotonic: { nowMs: () => 0 },
    });
    const started: number[] = [];
    const takers = [0, 1, 2].map((at) => takerWith({ begin: () => void started.push(at) }));
    budget.spend(takerWith({}), TURN_US_MAX, 0);
    for (const taker of takers) budget.wait(taker);
    turns.shift()!();
    budget.spend(takerWith({}), TURN_US_MAX, 0);
    expect([started, takers.some((taker) => budget.admits(taker))]).toEqual([[0, 1, 2], false]);
  });

  test('after a second, one overdue connection starts every 100 ms, and its debt is cancelled', () => {
    const turns: (() => void)[] = [];
    const started: string[] = [];
    let nowMs = 0;
    const budget = new TurnBudget({
      endOfTurn: (run) => void turns.push(run),
      monotonic: { nowMs: () => nowMs },
    });
    const busy: TurnTaker = takerWith({
      begin() {
        budget.spend(busy, 50_000, 0);
        budget.wait(busy);
      },
    });
    busy.begin();
    const [early, late] = ['early', 'late'].map((name, at) =>
      takerWith({ virtualUs: 1e9 + at, begin: () => void started.push(`${name} at ${nowMs}`) }),
    );
    for (; nowMs < 1_500; nowMs += 50) {
      if (nowMs === 0) budget.wait(early!);
      if (nowMs === 50) budget.wait(late!);
      turns.shift()!();
    }
    expect(started).toEqual(['early at 1000', 'late at 1100']);
    expect(early!.virtualUs).toBeLessThanOrEqual(budget.virtualUs);
  });
});
