/** Keys, values and Debezium changes, in a cell and in full. */
import { useState } from 'preact/hooks';
import type { DataChange, Payload } from '../../server/api';
import { bytes, counted, hexDump, integer, oneLine } from '../core/format';
import { searchTerm } from '../core/json';
import { saveFile } from '../core/save';
import { InlineJson, JsonView, LongText } from '../ui/code';
import { Badge, Button, Command, CopyButton, IconButton, Segments, type Tone } from '../ui/controls';
import { Notice } from '../ui/states';

const FORMAT_NAMES = {
  text: 'Text',
  json: 'JSON',
  'connect-json': "Connect's JSON",
  internal: "Kafka's internal format",
  number: 'Number',
  avro: 'Avro',
  protobuf: 'Protobuf',
  'json-schema': 'JSON Schema',
  binary: 'Binary',
} as const;

export const isJson = ({ format }: Payload): boolean => format !== 'text' && format !== 'binary';

const shortened = (text: string, length: number): string =>
  text.length > length ? `${text.slice(0, length)}…` : text;

const integerOf = (hex: string): string | null =>
  hex.length === 8 || hex.length === 16 ? `${BigInt.asIntN(4 * hex.length, BigInt(`0x${hex}`))}` : null;

export function InlinePayload({ payload }: { payload: Payload | null }) {
  if (payload === null) return <span class="absent">null</span>;
  if (payload.sizeBytes === 0) return <span class="absent blank">empty</span>;
  if (isJson(payload)) return <InlineJson text={payload.isTruncated ? `${payload.text}…` : payload.text} />;
  const text = shortened(payload.isTruncated ? `${payload.text}…` : payload.text, 320);
  if (payload.format === 'binary')
    return (
      <code>
        {integerOf(text)} <span class="muted">0x{text}</span>
      </code>
    );
  return <code>{oneLine(text)}</code>;
}

/** One character for each byte. */
const binaryOf = ({ base64, format, text }: Payload): string =>
  base64 !== undefined
    ? atob(base64)
    : format === 'binary'
      ? text.replace(/../g, (digits) => String.fromCharCode(Number.parseInt(digits, 16)))
      : '';

export const bytesOf = (payload: Payload) => Uint8Array.from(binaryOf(payload), (byte) => byte.charCodeAt(0));

/** Four or eight bytes, as Kafka's serializers for numbers write them. */
function numbersOf(payload: Payload): string | null {
  const whole = payload.format === 'binary' ? integerOf(payload.text) : null;
  if (whole === null) return null;
  const view = new DataView(bytesOf(payload).buffer);
  return payload.sizeBytes === 4
    ? `As an int: ${whole}. As a float: ${Number(view.getFloat32(0).toPrecision(7))}.`
    : `As a long: ${whole}. As a double: ${view.getFloat64(0)}.`;
}

function HexView({ payload }: { payload: Payload }) {
  const [count, setCount] = useState(2048);
  const binary = binaryOf(payload);
  return (
    <div class="code hex">
      <div class="hex-8">{hexDump(binary.slice(0, count), 8)}</div>
      <div class="hex-16">{hexDump(binary.slice(0, count), 16)}</div>
      {binary.length > count && <Button onClick={() => setCount(4 * count)}>Show more bytes</Button>}
    </div>
  );
}

interface PayloadViewProps {
  name: 'Key' | 'Value';
  payload: Payload | null;
  /** For the JSON view. */
  shown: Payload | null;
  /** The name of the file that it is saved as. */
  file: string;
  /** Prints the whole record. */
  command: string;
  onSearch: (term: string) => void;
}

export function PayloadView({ name, payload, shown, file, command, onSearch }: PayloadViewProps) {
  const [chosen, setChosen] = useState('');
  if (payload === null || shown === null || payload.sizeBytes === 0) {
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
    isJson(shown) && 'JSON',
    format !== 'binary' && 'Text',
    (base64 !== undefined || format === 'binary') && 'Hex',
    format === 'binary' && 'Text',
  ].filter((view) => view !== false);
  const view = views.includes(chosen) ? chosen : views[0]!;
  const root = name.toLowerCase();
  const save = () => saveFile(file, [bytesOf(payload)]);
  return (
    <section aria-label={name}>
      <header>
        <h3>{name}</h3>
        <span class="muted">
          {FORMAT_NAMES[format]}
          {payload.message !== undefined && ` ${payload.message}`}
          {schemaId !== undefined && ` · schema ${schemaId}`} · {bytes(sizeBytes)}
        </span>
        <div class="actions">
          <Segments
            label={`${name} as`}
            value={view}
            options={views.map((each) => [each, each])}
            onChange={setChosen}
          />
          {!isTruncated && <CopyButton text={text} label={`Copy the ${root}`} />}
          {base64 !== undefined && <IconButton icon="download" label={`Save the ${root}`} onClick={save} />}
        </div>
      </header>
      {problem !== undefined && <Notice>{problem}</Notice>}
      {isTruncated && (
        <>
          <Notice>
            Only the first {integer(text.length)} characters are shown. This command prints the whole record:
          </Notice>
          <Command text={command} />
        </>
      )}
      {view === 'JSON' && (
        <JsonView text={shown.text} onPick={(path, value) => onSearch(searchTerm(root, path, value))} />
      )}
      {view === 'JSON' && shown.text !== text && (
        <p class="muted">JSON inside strings is unwrapped. Text shows the original.</p>
      )}
      {view === 'Text' && (
        <div class="code">
          {text.length > 200 || format === 'binary' ? (
            <LongText text={format === 'binary' ? new TextDecoder().decode(bytesOf(payload)) : text} />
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
      {view === 'Hex' && numbersOf(payload) !== null && <p class="muted">{numbersOf(payload)}</p>}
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

const COMPARED_WITH_PREVIOUS =
  'The event has no earlier state, so it is compared with the previous record of its key.';

export function InlineChange({
  change: { fields, operation, comparedWith, omittedFields },
}: {
  change: DataChange;
}) {
  const changed = fields.filter(({ isChanged }) => isChanged);
  const shown = operation === 'update' && changed.length > 0 ? changed : fields;
  // An update of MongoDB may lack the whole new document, which removes nothing.
  const isReplaced = operation === 'update' && fields.some(({ after }) => after !== null);
  // The broker omits unchanged fields first.
  const hasMore = shown.length > 8 || (omittedFields !== undefined && shown.length === fields.length);
  return (
    <code class="json change" title={comparedWith === 'previous-record' ? COMPARED_WITH_PREVIOUS : undefined}>
      {comparedWith === 'nothing' && operation === 'update' && <span class="absent">no earlier state</span>}
      {shown.slice(0, 8).map(({ name, before, after, isChanged }) => (
        <span key={name}>
          {name}:{' '}
          {isChanged && before !== null && after !== null ? (
            <>
              <del>{shortened(before, 80)}</del> → <ins>{shortened(after, 80)}</ins>
            </>
          ) : isChanged && after === null && isReplaced ? (
            <del class="removed" title="Removed">
              {shortened(before ?? '', 80)}
            </del>
          ) : (
            <InlineJson text={shortened(after ?? before ?? '', 80)} />
          )}
        </span>
      ))}
      {hasMore && <span class="absent">more fields</span>}
    </code>
  );
}

export function ChangeView({ change }: { change: DataChange }) {
  const { table, key, fields, comparedWith, operation, omittedFields } = change;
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
      {omittedFields && <p class="muted">{counted(omittedFields, 'more field')} not shown.</p>}
      {comparedWith === 'previous-record' && <p class="muted">{COMPARED_WITH_PREVIOUS}</p>}
      {comparedWith === 'nothing' && (operation === 'update' || operation === 'delete') && (
        <p class="muted">The event has no earlier state, and no previous record of its key was found.</p>
      )}
    </section>
  );
}
