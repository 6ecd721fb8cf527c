/** A table with rows of one height, of which only the visible ones are rendered. */
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { integer } from '../core/format';
import { useKeys } from '../core/keys';
import { go, linkHere, parameter, replace } from '../core/router';
import { Resizer } from './resizer';

/** The same number as `--row-height`. */
const ROW_HEIGHT = 28;
const EXTRA_ROWS = 8;
/** Columns without a width share what is left, and get at least this. */
const WIDTH_MIN = 110;

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** In pixels. */
  readonly width?: number;
  readonly isNumber?: boolean;
  readonly hint?: string;
  /** Makes the main table sortable by this column. */
  readonly sortBy?: (row: Row) => number | string;
  /** Left out where the table is too narrow for all columns; the last such column first. */
  readonly isOptional?: boolean;
  /** Gives up some of its width where the table is too narrow even without the optional columns. */
  readonly isShrinkable?: boolean;
}

/** A sortable column of numbers. */
export const numberColumn = <Row,>(
  title: string,
  width: number,
  numberOf: (row: Row) => number | null,
  more: Partial<Column<Row>> = {},
): Column<Row> => ({
  title,
  width,
  isNumber: true,
  sortBy: (row) => numberOf(row) ?? -1,
  cell: (row) => integer(numberOf(row)),
  ...more,
});

interface TableProps<Row> {
  label: string;
  rows: readonly Row[];
  columns: readonly Column<Row>[];
  keyOf: (row: Row) => string;
  /** Makes this the view's main table: it fills the view, its rows are links, and the arrow keys move in it. */
  hrefOf?: (row: Row) => string;
  /** The key of the row whose panel is open. The arrow keys then move the panel along. */
  selected?: string;
  classOf?: (row: Row) => string;
  /** The title of the column to sort by unless the URL names one; after `-` in descending order. */
  sort?: string;
  onScroll?: (position: { isAtTop: boolean; isNearEnd: boolean }) => void;
  /** Shown below the rows. */
  children?: ComponentChildren;
}

const COLLATOR: Readonly<Intl.Collator> = new Intl.Collator('en', { numeric: true });

function sorted<Row>(rows: readonly Row[], columns: readonly Column<Row>[], sort: string): readonly Row[] {
  const sortBy = columns.find(({ title }) => title === sort.replace(/^-/, ''))?.sortBy;
  if (sortBy === undefined) return rows;
  const direction = sort.startsWith('-') ? -1 : 1;
  return rows.toSorted((left, right) => {
    const [a, b] = [sortBy(left), sortBy(right)];
    return direction * (typeof a === 'number' ? a - (b as number) : COLLATOR.compare(a, b as string));
  });
}

const widthOf = <Row,>(columns: readonly Column<Row>[], flexible: number): number =>
  columns.reduce((total, { width }) => total + (width ?? flexible), 0);

function fitting<Row>(columns: readonly Column<Row>[], width: number): readonly Column<Row>[] {
  const last = columns.findLastIndex(({ isOptional }) => isOptional);
  const excess = widthOf(columns, 2 * WIDTH_MIN) - width;
  if (excess <= 0) return columns;
  if (last !== -1) return fitting(columns.toSpliced(last, 1), width);
  const spareOf = (column: Column<Row>): number =>
    column.isShrinkable ? Math.max(0, (column.width ?? 0) - WIDTH_MIN) : 0;
  const share = Math.min(1, excess / columns.reduce((total, column) => total + spareOf(column), 0));
  return columns.map((column) =>
    spareOf(column) === 0 ? column : { ...column, width: column.width! - Math.ceil(share * spareOf(column)) },
  );
}

interface HeadingProps<Row> {
  column: Column<Row>;
  sort: string;
  onResize: (width: number | null) => void;
}

function Heading<Row>({ column, sort, onResize }: HeadingProps<Row>) {
  const { title, width, isNumber, hint, sortBy } = column;
  const order = sort === title ? 'ascending' : sort === `-${title}` ? 'descending' : undefined;
  const isDescendingNext = order === undefined ? isNumber : order === 'ascending';
  return (
    <th
      scope="col"
      class={isNumber ? 'number' : ''}
      style={{ width: width && `${width}px` }}
      title={hint}
      aria-sort={order}
    >
      {sortBy === undefined ? (
        title
      ) : (
        <button
          type="button"
          onClick={() => replace(linkHere({ sort: isDescendingNext ? `-${title}` : title }))}
        >
          {title}
        </button>
      )}
      <Resizer direction={1} widthMin={48} onResize={onResize} />
    </th>
  );
}

/** The scroll position and size of an element. */
function useViewport() {
  const element = useRef<HTMLElement>(null);
  const [viewport, setViewport] = useState({ top: 0, height: 0, width: 0 });
  const measure = (): void => {
    if (element.current === null) return;
    const { scrollTop: top, clientHeight: height, offsetWidth: width } = element.current;
    setViewport({ top, height, width });
  };
  useLayoutEffect(() => {
    measure();
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  return { element, measure, ...viewport };
}

/** The row that a key leads to from row `at`, which is -1 for none; null for other keys. */
function targetOf(key: string, at: number, first: number, pageRows: number): number | null {
  if (key === 'Home') return 0;
  if (key === 'End') return Number.POSITIVE_INFINITY;
  const step = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1, PageDown: pageRows, PageUp: -pageRows }[key];
  if (step === undefined) return null;
  return at === -1 ? first : at + step;
}

export function Table<Row>(props: TableProps<Row>) {
  const { label, keyOf, hrefOf, selected = '', classOf, onScroll, children } = props;
  const sort = props.sort === undefined ? '' : parameter('sort') || props.sort;
  const rows = useMemo(() => sorted(props.rows, props.columns, sort), [props.rows, sort]);
  const { element, measure, top, height, width } = useViewport();
  /** By title. They apply after the fitting, so that no column disappears while another is dragged. */
  const [widths, setWidths] = useState<ReadonlyMap<string, number | null>>(new Map());
  const columns = fitting(props.columns, width).map((column) =>
    widths.get(column.title) ? { ...column, width: widths.get(column.title)! } : column,
  );
  const [cursor, setCursor] = useState<{ key: string } | null>(null);

  const pageRows = Math.max(1, Math.floor(height / ROW_HEIGHT) - 1);
  const topRow = Math.max(0, Math.min(Math.ceil(top / ROW_HEIGHT), rows.length - pageRows));
  // The first frame has only the visible rows.
  const [isPainted, setPainted] = useState(false);
  useEffect(() => setPainted(rows.length > 0), [rows.length > 0]);
  const start = Math.max(0, topRow - EXTRA_ROWS);
  const shown = rows.slice(start, topRow + pageRows + (isPainted ? EXTRA_ROWS : 1));
  const below = rows.length - start - shown.length;
  const tabStop = shown.find((row) => keyOf(row) === (selected || cursor?.key)) ?? rows[topRow];

  useLayoutEffect(
    () => onScroll?.({ isAtTop: top < ROW_HEIGHT / 2, isNearEnd: below < 20 }),
    [top, below, rows],
  );
  useLayoutEffect(() => {
    if (cursor !== null)
      element.current!.querySelector<HTMLElement>('a[tabindex="0"]')?.focus({ preventScroll: true });
  }, [cursor]);
  useKeys((key, target) => {
    if (hrefOf === undefined || rows.length === 0 || target.closest('.scroller') !== null) return false;
    const from = selected || target.closest<HTMLElement>('tr[data-key]')?.dataset.key;
    const wanted = targetOf(
      key,
      rows.findIndex((row) => keyOf(row) === from),
      topRow,
      pageRows,
    );
    if (wanted === null) return false;
    const at = Math.max(0, Math.min(wanted, rows.length - 1));
    element.current!.scrollTop = Math.max(Math.min(top, at * ROW_HEIGHT), (at + 2) * ROW_HEIGHT - height);
    measure();
    setCursor({ key: keyOf(rows[at]!) });
    if (selected !== '') replace(hrefOf(rows[at]!));
    return true;
  });

  const renderRow = (row: Row, at: number) => {
    const [key, href] = [keyOf(row), hrefOf?.(row)];
    const open = (event: MouseEvent): void => {
      const isOnControl = (event.target as Element).closest('a, button') !== null;
      if (href !== undefined && !isOnControl && getSelection()?.isCollapsed) go(href);
    };
    const className = `${classOf?.(row) ?? ''} ${key === selected ? 'selected' : ''}`;
    return (
      <tr key={key} data-key={key} class={className} aria-rowindex={start + at + 2} onClick={open}>
        {columns.map(({ title, cell, isNumber }, index) => {
          const content = cell(row);
          return (
            <td
              key={title}
              class={isNumber ? 'number' : ''}
              title={typeof content === 'string' && content.length > 16 ? content : undefined}
            >
              {index === 0 && href !== undefined ? (
                <a
                  class="row-link"
                  href={href}
                  tabIndex={row === tabStop ? 0 : -1}
                  aria-current={key === selected || undefined}
                >
                  {content}
                </a>
              ) : (
                content
              )}
            </td>
          );
        })}
      </tr>
    );
  };

  const minWidth = widthOf(columns, WIDTH_MIN);
  // Without links in its rows, the keyboard can scroll a table only if the table takes the focus.
  const isScrolled = hrefOf === undefined && (rows.length > pageRows || minWidth > width);
  return (
    <section
      ref={element}
      class={hrefOf ? 'table main' : 'table'}
      aria-label={label}
      tabIndex={isScrolled ? 0 : undefined}
      onScroll={measure}
    >
      <table aria-rowcount={rows.length + 1} style={{ minWidth: `${minWidth}px` }}>
        <thead>
          <tr aria-rowindex={1}>
            {columns.map((column) => (
              <Heading
                key={column.title}
                column={column}
                sort={sort}
                onResize={(to) => setWidths(new Map(widths).set(column.title, to))}
              />
            ))}
          </tr>
        </thead>
        <tbody class="spacer" style={{ height: `${start * ROW_HEIGHT}px` }} />
        <tbody>{shown.map(renderRow)}</tbody>
        <tbody class="spacer" style={{ height: `${below * ROW_HEIGHT}px` }} />
      </table>
      {children}
    </section>
  );
}
