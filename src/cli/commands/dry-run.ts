/** `--dry-run`, for the commands that delete records or move offsets. */
import { BrokerConnectionError, ResponseError } from '../../client/errors';
import { tell } from './output';
import type { Session } from './session';

export const dryRunOption = {
  type: 'boolean',
  describe: 'Show what would change, and change nothing',
} as const;

/** For `catch`. A deletion proceeds even if the brokers cannot count what it deletes. */
export function unknownCount(error: unknown): null {
  if (error instanceof ResponseError || error instanceof BrokerConnectionError) return null;
  throw error;
}

/** On standard error, so that the output can be compared with that of the real run. */
export const tellDryRun = (): void => tell('Dry run: nothing was changed\n');

/** Scripts match the line `NAME deleted`, so a real run prints the contents on standard error. */
export async function printDeletion(
  session: Session,
  name: string,
  contents: string,
  isDryRun: boolean,
): Promise<void> {
  await session.line(isDryRun ? `${name} would be deleted, with ${contents}` : `${name} deleted`);
  if (!isDryRun) tell(`${name} had ${contents}\n`);
}
