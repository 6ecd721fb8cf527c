/** A few seeds of chaos.ts. `chaos-sim.ts` runs any number; tests/mutants uses it to find planted bugs. */
import { TransactionChaos } from './chaos';

test.each(Array.from({ length: 10 }, (_, at) => at + 1))(
  'no transaction is torn, lost or repeated by producers, zombies and crashes (seed %i)',
  async (seed) => {
    const chaos = new TransactionChaos(seed);
    await chaos.run();
    expect(chaos.ledger.transactions.length).toBeGreaterThan(5);
  },
  20_000,
);
