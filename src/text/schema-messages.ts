/** Rewrites a registry's reasons for an incompatibility, which have the layout of Confluent's API, for a reader. */

const FINDING = /^\{errorType:['"](\w+)['"], description:['"](.*)['"], additionalInfo:['"](.*)['"]\}$/s;
const OLD_VERSION = /^\{oldSchemaVersion: (\d+)\}$/;
const LEVEL = /^\{(?:validateFields: '\w+', )?compatibility: '(\w+)'\}$/;
const ADVICE = /^\{advice: '(.*)'\}$/;
/** Between the messages of a rejected registration. */
const SEPARATOR = /, (?=\{(?:errorType|advice|oldSchemaVersion|oldSchema|validateFields|compatibility):)/;

/** A message in another layout stays as it is. The text of the old schema is left out. */
export function readableMessages(messages: readonly string[]): string[] {
  return messages.flatMap((message) => {
    const [, rule, description, detail] = FINDING.exec(message) ?? [];
    if (rule !== undefined) return `${rule}: ${description}${detail === '' ? '' : ` (${detail})`}`;
    if (message.startsWith('{oldSchema: ')) return [];
    return message
      .replace(OLD_VERSION, 'Compared with version $1')
      .replace(ADVICE, '$1')
      .replace(LEVEL, 'Compatibility level: $1');
  });
}

/** Puts each reason in the message of a rejected registration on a line of its own. */
export function readableRejection(message: string): string {
  const [, head, details, tail] = /^(.*?), details: \[(.*)\](.*)$/s.exec(message) ?? [];
  if (details === undefined) return message;
  return [head + tail!, ...readableMessages(details.split(SEPARATOR))].join('\n  ');
}
