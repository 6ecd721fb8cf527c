/** All commands except `start`, by name. Loaded on demand, to keep `start` fast. */

import type { Argv } from 'yargs';
import { aclCommand } from './acl';
import { certificatesCommand, runCertificates } from './certificates';
import { cloneCommand, runClone } from './clone';
import { clusterCommand } from './cluster';
import { connectorCommand } from './connector';
import { consumeCommand, runConsume } from './consume';
import { explainCommand, runExplain } from './explain';
import { groupCommand } from './group';
import { healthCommand, runHealth } from './health';
import { exportCommand, importCommand, runExport, runImport } from './import-export';
import { logCommand } from './log';
import { mirrorCommand } from './mirror';
import { perfCommand } from './perf';
import { produceCommand, runProduce } from './produce';
import { quotaCommand } from './quota';
import { schemaCommand } from './schema';
import { fitIntoSmallContainer } from './small-container';
import { strayCommand } from './stray';
import { testCommand } from './test';
import { topicCommand } from './topic';
import { transactionCommand } from './transaction';
import { userCommand } from './user';

interface Command {
  declare(command: Argv): Argv;
  /** null: there are subcommands only. */
  readonly run: ((argv: never) => Promise<void>) | null;
}

const commands: Readonly<Record<string, Command>> = {
  topic: { declare: topicCommand, run: null },
  group: { declare: groupCommand, run: null },
  cluster: { declare: clusterCommand, run: null },
  user: { declare: userCommand, run: null },
  acl: { declare: aclCommand, run: null },
  quota: { declare: quotaCommand, run: null },
  transaction: { declare: transactionCommand, run: null },
  schema: { declare: schemaCommand, run: null },
  connector: { declare: connectorCommand, run: null },
  perf: { declare: perfCommand, run: null },
  produce: { declare: produceCommand, run: runProduce },
  consume: { declare: consumeCommand, run: runConsume },
  certificates: { declare: certificatesCommand, run: runCertificates },
  health: { declare: healthCommand, run: runHealth },
  explain: { declare: explainCommand, run: runExplain },
  clone: { declare: cloneCommand, run: runClone },
  mirror: { declare: mirrorCommand, run: null },
  log: { declare: logCommand, run: null },
  stray: { declare: strayCommand, run: null },
  import: { declare: importCommand, run: runImport },
  export: { declare: exportCommand, run: runExport },
  test: { declare: testCommand, run: null },
};

/** For the command that this process runs. */
export function prepareCommand(name: string, command: Argv): Argv {
  fitIntoSmallContainer();
  return declareCommand(name, command);
}

export function declareCommand(name: string, command: Argv): Argv {
  return commands[name]!.declare(command);
}

/** @param argv  The result of `declareCommand`'s declarations. */
export async function runCommand(name: string, argv: unknown): Promise<void> {
  await commands[name]!.run?.(argv as never);
}
