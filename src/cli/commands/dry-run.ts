/** `--dry-run`, for the commands that delete records or move offsets. */
import { BrokerConnectionError, ResponseError } from '../../client/errors';
import { tell } from './output';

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
