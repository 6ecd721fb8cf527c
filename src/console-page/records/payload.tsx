/** Keys, values and Debezium changes, in a cell and in full. */
import { useState } from 'preact/hooks';
import type { DataChange, Payload } from '../../console/api';
import { bytes, hexDump, oneLine } from '../core/format';
import { searchTerm } from '../core/json';
import { saveFile } from '../core/save';
import { InlineJson, JsonView, LongText } from '../ui/code';
import { Badge, Button, CopyButton, IconButton, Segments, type Tone } from '../ui/controls';
import { Notice } from '../ui/states';

const FORMAT_NAMES = {
  text: 'Text',
  json: 'JSON',
  avro: 'Avro',
  protobuf: 'Protobuf',
  'json-schema': 'JSON Schema',
  binary: 'Binary',
} as const;

export const isJson = ({ format }: Payload): boolean => format !== 'text' && format !== 'binary';

export function InlinePayload({ payload }: { payload: Payload | null }) {
  if (payload === null) return <span class="absent">null</span>;
  if (payload.sizeBytes === 0) return <span class="absent blank">empty</span>;
  if (isJson(payload)) return <InlineJson text={payload.text} />;
  const text = payload.text.slice(0, 320);
  if (payload.format === 'binary') return <code class="muted">0x{text}</code>;
  return <code>{oneLine(text)}</code>;
}

function HexView({ payload: { base64, format, text } }: { payload: Payload }) {
  const [count, setCount] = useState(2048);
  const fromHex = () => text.replace(/../g, (digits) => String.fromCharCode(Number.parseInt(digits, 16)));
  const binary = base64 !== undefined ? atob(base64) : format === 'binary' ? fromHex() : '';
  return (
    <div class="code hex">
      {hexDump(binary.slice(0, count))}
      {binary.length > count && <Button onClick={() => setCount(4 * count)}>Show more bytes</Button>}
    </div>
  );
}

interface PayloadViewProps {
  name: 'Key' | 'Value';
  payload: Payload | null;
  /** The name of the file that it is saved as. */
  file: string;
  onSearch: (term: string) => void;
}

export function PayloadView({ name, payload, file, onSearch }: PayloadViewProps) {
  const [chosen, setChosen] = useState('');
  if (payload === null || payload.sizeBytes === 0) {
    return (
      <section aria-label={name}>
        <header>
          <h3>{name}</h3>
          <InlinePayload payload={payload} />
          {payload === null && name === 'Value' && <span class="muted">a tombstone</span>}
        </header>
      </section>
    );
  }
  const { format, text, base64, sizeBytes, schemaId, problem, isTruncated } = payload;
  const views = [
    isJson(payload) && 'JSON',
    format !== 'binary' && 'Text',
    (base64 !== undefined || format === 'binary') && 'Hex',
  ].filter((view) => view !== false);
  const view = views.includes(chosen) ? chosen : views[0]!;
  const root = name.toLowerCase();
  const save = () => saveFile(file, [Uint8Array.from(atob(base64!), (byte) => byte.charCodeAt(0))]);
  return (
    <section aria-label={name}>
      <header>
        <h3>{name}</h3>
        <span class="muted">
          {FORMAT_NAMES[format]}
          {schemaId !== undefined && ` · schema ${schemaId}`} · {bytes(sizeBytes)}
        </span>
        <div class="actions">
          <Segments
            label={`${name} as`}
            value={view}
            options={views.map((each) => [each, each])}
            onChange={setChosen}
          />
          <CopyButton text={text} label={`Copy the ${root}`} />
          {base64 !== undefined && <IconButton icon="download" label={`Save the ${root}`} onClick={save} />}
        </div>
      </header>
      {problem !== undefined && <Notice>{problem}</Notice>}
      {view === 'JSON' && (
        <JsonView text={text} onPick={(path, value) => onSearch(searchTerm(root, path, value))} />
      )}
      {view === 'Text' && (
        <div class="code">
          {text.length > 200 ? (
            <LongText text={text} />
          ) : (
            <button
              type="button"
              class="pick"
              title="Search for this value"
              onClick={() => onSearch(searchTerm(root, [], JSON.stringify(text)))}
            >
              {text}
            </button>
          )}
        </div>
      )}
      {view === 'Hex' && <HexView payload={payload} />}
      {isTruncated && <Notice>Only the beginning is shown. pyralog consume prints all of it.</Notice>}
    </section>
  );
}

const OPERATION_TONES: Readonly<Record<DataChange['operation'], Tone>> = {
  create: 'good',
  update: 'info',
  delete: 'bad',
  truncate: 'bad',
  snapshot: 'plain',
  message: 'plain',
};

export const Operation = ({ change: { operation } }: { change: DataChange }) => (
  <Badge tone={OPERATION_TONES[operation]}>{operation}</Badge>
);

export function InlineChange({ change: { fields, operation } }: { change: DataChange }) {
  const changed = fields.filter(({ isChanged }) => isChanged);
  const shown = operation === 'update' && changed.length > 0 ? changed : fields;
  return (
    <code class="json change">
      {shown.slice(0, 8).map(({ name, before, after, isChanged }) => (
        <span key={name}>
          {name}:{' '}
          {isChanged && before !== null && after !== null ? (
            <>
              <del>{before.slice(0, 80)}</del> → <ins>{after.slice(0, 80)}</ins>
            </>
          ) : (
            <InlineJson text={(after ?? before ?? '').slice(0, 80)} />
          )}
        </span>
      ))}
    </code>
  );
}

export function ChangeView({ change }: { change: DataChange }) {
  const { table, key, fields, comparedWith, operation } = change;
  const sides = (['before', 'after'] as const).filter((side) => fields.some((field) => field[side] !== null));
  return (
    <section aria-label="Change">
      <header>
        <h3>Change</h3>
        <Operation change={change} />
        <code>
          {table} {key}
        </code>
      </header>
      {fields.length > 0 && (
        <table class="pairs">
          <thead>
            <tr>
              <th>Field</th>
              {sides.map((side) => (
                <th key={side}>{side === 'before' ? 'Before' : 'After'}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {fields.map((field) => (
              <tr key={field.name}>
                <th scope="row">{field.name}</th>
                {sides.map((side) => {
                  const Tag =
                    !field.isChanged || sides.length < 2 ? 'span' : side === 'before' ? 'del' : 'ins';
                  return (
                    <td key={side}>
                      <Tag>
                        <LongText text={field[side] ?? ''} limit={300} />
                      </Tag>
                    </td>
                  );
                })}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {comparedWith === 'previous-record' && (
        <p class="muted">
          The event has no earlier state, so it is compared with the previous record of its key.
        </p>
      )}
      {comparedWith === 'nothing' && operation === 'update' && (
        <p class="muted">The event has no earlier state, and no previous record of its key was found.</p>
      )}
    </section>
  );
}
