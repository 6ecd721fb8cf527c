/** The memory budget and its tables. */
import type { MemoryTable } from '../../../config/memory-limits';
import type { BrokerServices } from '../../../handlers/handler';
import { type Family, single } from './exposition';

export function* memoryFamilies({ memory }: BrokerServices): Generator<Family> {
  const byTable = (name: string, type: Family['type'], help: string, field: keyof MemoryTable): Family => ({
    name: `pyralog_memory_${name}`,
    type,
    help,
    samples: memory.tables.map((table) => ({ labels: { table: table.name }, value: Number(table[field]) })),
  });
  yield single(
    'pyralog_memory_budget_used_bytes',
    'gauge',
    'Estimated memory of all tables except requests',
    memory.usedBytes,
  );
  yield single('pyralog_memory_budget_limit_bytes', 'gauge', 'Memory that these tables share', memory.bytes);
  yield byTable('table_used_bytes', 'gauge', 'Estimated memory of a table', 'usedBytes');
  yield byTable(
    'table_limit_bytes',
    'gauge',
    'Limit of a table: its setting, or what the others leave of the budget',
    'bytes',
  );
  yield byTable('refusals_total', 'counter', 'Additions that were refused at the limit', 'refusedCount');
  yield byTable(
    'expired_early_total',
    'counter',
    'Idle entries that expired early to free memory',
    'expiredEarlyCount',
  );
}
