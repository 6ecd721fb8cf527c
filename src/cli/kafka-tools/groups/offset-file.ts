/** The CSV file of `--reset-offsets --from-file`, as `--export`, an editor or a spreadsheet writes it. */
import type { TopicPartition } from '../../../client/admin/offsets';
import { decodeText, InputError } from '../../../text/encoding';

const HEADER = /^(?:group,)?topic,partition,offset$/i;

/**
 * Returns the offsets of one group.
 *
 * @param isOnlyGroup  Lines may omit the group.
 * @throws InputError
 */
export function readOffsetFile(
  file: Uint8Array,
  group: string,
  isOnlyGroup: boolean,
): readonly (TopicPartition & { readonly offset: number })[] {
  return decodeText(file, 'latin1')
    .split(/\r\n|\r|\n/)
    .map((text, at) => ({ line: at + 1, cells: cellsOf(text) }))
    .filter(({ cells }) => cells.join('') !== '' && !isComment(cells, group))
    .filter(({ cells }, at) => at > 0 || !HEADER.test(cells.join()))
    .flatMap(({ cells, line }) => {
      const row = cells.length === 3 && isOnlyGroup ? [group, ...cells] : cells;
      const [partition, offset] = [Number(row[2] || Number.NaN), Number(row[3] || Number.NaN)];
      if (row.length !== 4 || !Number.isSafeInteger(partition) || !Number.isSafeInteger(offset))
        throw new InputError(line, 'expected topic,partition,offset or group,topic,partition,offset');
      return row[0] === group ? [{ topic: row[1]!, partition, offset }] : [];
    });
}

/** A group id may begin with # too. */
const isComment = ([first]: readonly string[], group: string): boolean =>
  first!.startsWith('#') && first !== group;

/** Spreadsheets may separate with semicolons or tabs. A cell in quotes may contain the separator. */
function cellsOf(line: string): readonly string[] {
  const separators = line.replace(/^\s*"(?:[^"]|"")*"/, '').includes(',') ? ',' : ';\t';
  const cell = new RegExp(
    `(?:^|[${separators}]) *(?:"((?:[^"]|"")*)" *(?=[${separators}]|$)|([^${separators}]*))`,
    'g',
  );
  // The blank lets an empty first cell match.
  return [...` ${line.trim()}`.matchAll(cell)].map(
    ([, quoted, plain]) => quoted?.replaceAll('""', '"') ?? plain!.trim().replace(/^"(.*)"$/, '$1'),
  );
}
