/** All mutants, and the number of seeds after which one counts as a survivor. */

import { BUFFER_MUTANTS } from './buffer-mutants';
import { CONTROL_MUTANTS } from './control-mutants';
import { COORDINATOR_MUTANTS } from './coordinator-mutants';
import { FITNESS_MUTANTS } from './fitness-mutants';
import { GENERAL_MUTANTS } from './general-mutants';
import { GROUP_MUTANTS } from './group-mutants';
import { LINK_MUTANTS } from './link-mutants';
import { MEMORY_MUTANTS } from './memory-mutants';
import { METADATA_MUTANTS } from './metadata-mutants';
import { MOVE_MUTANTS } from './move-mutants';
import type { Mutant } from './mutant';
import { OPERATOR_MUTANTS } from './operator-mutants';
import { PARTITION_MUTANTS } from './partition-mutants';
import { QUOTA_MUTANTS } from './quota-mutants';
import { RAFT_MUTANTS } from './raft-mutants';
import { REGISTRY_MUTANTS } from './registry-mutants';
import { REPLICA_MUTANTS } from './replica-mutants';
import { ROLLBACK_MUTANTS } from './rollback-mutants';
import { SECURITY_MUTANTS } from './security-mutants';
import { SERVICE_MUTANTS } from './service-mutants';
import { SHARE_MUTANTS } from './share-mutants';
import { SIGNAL_MUTANTS } from './signal-mutants';
import { SPACE_MUTANTS } from './space-mutants';
import { STORAGE_MUTANTS } from './storage-mutants';
import { STREAMS_MUTANTS } from './streams-mutants';
import { TENANT_MUTANTS } from './tenant-mutants';
import { TOKEN_MUTANTS } from './token-mutants';
import { TRANSACTION_MUTANTS } from './transaction-mutants';

export interface Candidate {
  readonly mutant: Mutant;
  readonly seedsMax: number;
}

export const CANDIDATES: readonly Candidate[] = [
  ...STORAGE_MUTANTS.map((mutant) => ({ mutant, seedsMax: 4000 })),
  ...RAFT_MUTANTS.map((mutant) => ({ mutant, seedsMax: 12_000 })),
  ...LINK_MUTANTS.map((mutant) => ({ mutant, seedsMax: 400 })),
  ...TRANSACTION_MUTANTS.map((mutant) => ({ mutant, seedsMax: 400 })),
  ...GROUP_MUTANTS.map((mutant) => ({ mutant, seedsMax: 400 })),
  ...GENERAL_MUTANTS.map((mutant) => ({ mutant, seedsMax: 400 })),
  ...BUFFER_MUTANTS.map((mutant) => ({ mutant, seedsMax: 100 })),
  ...TENANT_MUTANTS.map((mutant) => ({ mutant, seedsMax: 400 })),
  ...SHARE_MUTANTS.map((mutant) => ({ mutant, seedsMax: 400 })),
  ...STREAMS_MUTANTS.map((mutant) => ({ mutant, seedsMax: 1 })),
  ...PARTITION_MUTANTS.map((mutant) => ({ mutant, seedsMax: 2_000 })),
  ...CONTROL_MUTANTS.map((mutant) => ({ mutant, seedsMax: 100 })),
  ...OPERATOR_MUTANTS.map((mutant) => ({ mutant, seedsMax: 400 })),
  ...REGISTRY_MUTANTS.map((mutant) => ({ mutant, seedsMax: 100 })),
  ...SPACE_MUTANTS.map((mutant) => ({ mutant, seedsMax: 60 })),
  ...FITNESS_MUTANTS.map((mutant) => ({ mutant, seedsMax: 200 })),
  ...MEMORY_MUTANTS.map((mutant) => ({ mutant, seedsMax: 400 })),
  ...SIGNAL_MUTANTS.map((mutant) => ({ mutant, seedsMax: 200 })),
  // Found by tests, which have seeds of their own.
  ...[
    ...REPLICA_MUTANTS,
    ...METADATA_MUTANTS,
    ...MOVE_MUTANTS,
    ...ROLLBACK_MUTANTS,
    ...COORDINATOR_MUTANTS,
    ...QUOTA_MUTANTS,
    ...TOKEN_MUTANTS,
    ...SECURITY_MUTANTS,
    ...SERVICE_MUTANTS,
  ].map((mutant) => ({
    mutant,
    seedsMax: 1,
  })),
];
