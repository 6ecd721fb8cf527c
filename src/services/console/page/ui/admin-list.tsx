/** A filtered table of things that the user adds and removes. */
import type { ComponentChildren, VNode } from 'preact';
import type { Change, Denial } from '../../server/common-api';
import { parameter } from '../core/router';
import { ChangeButton, FilterBox, filtered } from './controls';
import { Confirm, openDialog, reportChange } from './dialog';
import { Scroller } from './layout';
import { type Column, Table } from './table';

interface AdminListProps<Row> {
  /** In the singular, as within a sentence. */
  noun: string;
  rows: readonly Row[];
  columns: readonly Column<Row>[];
  /** Names a row, for the filter and the confirmation. It is unique. */
  textOf: (row: Row) => string;
  denial: Denial;
  addDialog: VNode;
  editDialog?: (row: Row) => VNode;
  remove: (row: Row) => Promise<Change>;
  removalDenial?: (row: Row) => Denial;
  /** Of a removal, as a sentence. */
  consequence?: string;
  /** Shown above the table. */
  children?: ComponentChildren;
}

export function AdminList<Row>(props: AdminListProps<Row>) {
  const {
    noun,
    columns,
    textOf,
    denial,
    addDialog,
    editDialog,
    remove,
    removalDenial,
    consequence,
    children,
  } = props;
  const rows = filtered(props.rows, parameter('q'), textOf);
  const confirm = (row: Row) => (
    <Confirm
      title={`Remove this ${noun}?`}
      action="Remove"
      run={async () => reportChange(`Removed the ${noun}`, await remove(row))}
    >
      {textOf(row)}
      {consequence && `: ${consequence}`}
    </Confirm>
  );
  const button = (action: string, row: Row, dialog: (row: Row) => VNode, own: Denial = null) => (
    <ChangeButton
      kind="quiet"
      label={`${action} ${textOf(row)}`}
      denial={denial ?? own}
      onClick={() => openDialog(dialog(row))}
    >
      {action}
    </ChangeButton>
  );
  const actions: Column<Row> = {
    title: 'Change',
    width: editDialog ? 150 : 96,
    isNumber: true,
    cell: (row) => (
      <>
        {editDialog && button('Edit', row, editDialog)} {button('Remove', row, confirm, removalDenial?.(row))}
      </>
    ),
  };
  return (
    <>
      <div class="toolbar">
        <FilterBox label={`Filter ${noun}s`} />
        <ChangeButton kind="primary" icon="plus" denial={denial} onClick={() => openDialog(addDialog)}>
          Add {noun}
        </ChangeButton>
      </div>
      <Scroller label={`List of ${noun}s`} kind="page filled">
        {children}
        <div class="card">
          <Table label={`${noun}s`} rows={rows} columns={[...columns, actions]} keyOf={textOf}>
            {rows.length === 0 && (
              <p class="none">{props.rows.length === 0 ? `No ${noun}s.` : `No ${noun} matches.`}</p>
            )}
          </Table>
        </div>
      </Scroller>
    </>
  );
}
