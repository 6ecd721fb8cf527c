/** The messages of a Protobuf schema, for users who choose one by its name. */
import { DEPTH_MAX } from './budget';
import { PayloadError } from './errors';
import type { PayloadCodec } from './format';

/** The message indexes by full name. @param codecOf  Throws a PayloadError for indexes that name no message. */
export function messagesOf(
  codecOf: (indexes: readonly number[]) => PayloadCodec,
): Map<string, readonly number[]> {
  const messages = new Map<string, readonly number[]>();
  const visit = (parent: readonly number[]): void => {
    for (let index = 0; parent.length < DEPTH_MAX; index++) {
      const indexes = [...parent, index];
      try {
        messages.set(codecOf(indexes).recordName!, indexes);
      } catch (error) {
        if (error instanceof PayloadError) return;
        throw error;
      }
      visit(indexes);
    }
  };
  visit([]);
  return messages;
}

/** Finds a message by its full name, or by the end of that. Otherwise returns the names to choose from, as text. */
export function findMessage(
  messages: ReadonlyMap<string, readonly number[]>,
  wanted: string,
): readonly number[] | string {
  const names = [...messages.keys()];
  const matches = messages.has(wanted) ? [wanted] : names.filter((name) => name.endsWith(`.${wanted}`));
  return matches.length === 1
    ? messages.get(matches[0]!)!
    : (matches.length > 0 ? matches : names).join(', ');
}
