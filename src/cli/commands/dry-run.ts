/** `--dry-run`, for the commands that delete records or move offsets. */
import { tell } from './output';

export const dryRunOption = {
  type: 'boolean',
  describe: 'Show what would change, and change nothing',
} as const;

/** On standard error, so that the output can be compared with that of the real run. */
export const tellDryRun = (): void => tell('Dry run: nothing was changed\n');
