/** Derives the memory of a broker's HTTP ports from its budget. */

import type { MemoryTable } from '../../config/memory-limits';
import type { BrokerServices } from '../../handlers/handler';
import { HttpMemory, requestBytesMaxOf } from '../../http/memory';

/** All ports of a broker share it. */
export function httpMemoryOf(services: BrokerServices): HttpMemory {
  if (services.httpMemory instanceof HttpMemory) return services.httpMemory;
  const memory: HttpMemory = new HttpMemory(() =>
    requestBytesMaxOf(table.bytes, services.config.memory.httpBytes),
  );
  // The half that is in the heap counts, but HTTP clients never take more than half of the limit from Kafka clients.
  const table: MemoryTable = services.memory.table(
    'max.request.memory.bytes',
    () => Math.min(memory.usedBytes, table.bytes) / 2,
  );
  services.httpMemory = memory;
  return memory;
}
