/** The main table of a view, filtered by the URL's parameter `q`, with its empty states and its status line. */
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { counted } from '../core/format';
import { parameter } from '../core/router';
import { isRestricted, session } from '../core/session';
import { filtered } from './controls';
import { Empty } from './states';
import { type Column, Table } from './table';

interface ListProps<Row> {
  /** In the singular. The first column, by which the list is sorted, has it as its title. */
  noun: 'Client' | 'Connector' | 'Group' | 'Subject' | 'Topic';
  all: readonly Row[];
  columns: readonly Column<Row>[];
  /** The text that the filter looks at. */
  textOf: (row: Row) => string;
  keyOf: (row: Row) => string;
  hrefOf: (row: Row) => string;
  /** Shown if there is nothing to filter. */
  empty: ComponentChildren;
  /** Follow the count in the status line. */
  totals?: (rows: readonly Row[]) => string[];
  selected?: string;
  /** The panel of the selected row. */
  children?: ComponentChildren;
}

export function List<Row>({ noun, all, textOf, empty, totals, children, ...table }: ListProps<Row>) {
  const query = parameter('q');
  const rows = useMemo(() => filtered(all, query, textOf), [all, query]);
  const name = noun.toLowerCase();
  const nothing = isRestricted.value ? (
    <Empty icon="lock" title={`No ${name}s that you may see`}>
      <p>There are none, or {session.peek()?.principal} has no Describe permission on them.</p>
    </Empty>
  ) : (
    empty
  );
  return (
    <>
      <div class="split">
        <Table label={`${noun}s`} rows={rows} sort={noun} {...table}>
          {all.length === 0
            ? nothing
            : rows.length === 0 && <Empty icon="search" title={`No ${name} matches`} />}
        </Table>
        {children}
      </div>
      <footer class="status">{[counted(rows.length, name), ...(totals?.(rows) ?? [])].join(' · ')}</footer>
    </>
  );
}
