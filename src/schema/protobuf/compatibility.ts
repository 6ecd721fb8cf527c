/** Whether one schema can read what another wrote. Messages are matched by name and fields by number. */
import type { CompatibilityOptions, Incompatibility } from '../format';
import {
  type Enum,
  type Field,
  isMapEntry,
  type Message,
  mapEntryOf,
  type ProtoFile,
  rootOf,
  SCALARS,
  type Scope,
  scopesOf,
} from './model';
import {
  checkNarrowing,
  type Report,
  strictEnumChanges,
  strictFieldChanges,
  strictReservations,
} from './strict-rules';

/** Two versions of a file, or of a message that the files import. */
interface Comparison {
  readonly run: () => void;
  readonly found: Incompatibility[];
  /** The fields whose type this is. */
  readonly users: { readonly comparison: Comparison; readonly path: string }[];
}

const localName = ({ fullName, packageName }: Message): string =>
  packageName === '' ? fullName : fullName.slice(packageName.length + 1);
const byNumber = (fields: readonly Field[]): Map<number, Field> =>
  new Map(fields.map((field) => [field.number, field]));

function kindOf(field: Field): 'map' | 'scalar' | 'message' {
  if (mapEntryOf(field) !== null) return 'map';
  return field.type?.kind === 'enum' || (field.type === null && SCALARS.has(field.typeName))
    ? 'scalar'
    : 'message';
}

const familyOf = (field: Field): string =>
  field.type === null ? SCALARS.get(field.typeName)!.family : 'varint';
const describe = (field: Field): string =>
  kindOf(field) === 'map' ? 'a map' : (field.type?.fullName ?? field.typeName);

const pathOf = (message: string, { number, oneof }: Field): string =>
  oneof === null ? `${message}/${number}` : `${message}/${oneof.name}/${number}`;

/** @throws LimitError */
export const checkCanRead = (
  reader: ProtoFile,
  writer: ProtoFile,
  options: CompatibilityOptions,
): Incompatibility[] => new Checker(rootOf(reader), rootOf(writer), options).check();

class Checker {
  readonly #comparisons: Comparison[] = [];
  readonly #imported = new Map<Message, Map<Message, Comparison>>();
  readonly #local: ReadonlySet<Scope>;
  #current: Comparison;

  constructor(
    reader: ProtoFile,
    writer: ProtoFile,
    private readonly options: CompatibilityOptions,
  ) {
    this.#local = new Set(scopesOf(reader).concat(scopesOf(writer)));
    options.budget.spend(10 * this.#local.size);
    this.#current = this.#schedule(() => {
      if (reader.fullName !== writer.fullName)
        this.#report(
          'PACKAGE_CHANGED',
          '#/',
          `the reader's package is "${reader.fullName}", and the writer's is "${writer.fullName}"`,
        );
      this.#scopes(reader, writer, '#');
    });
  }

  /** Imported messages wait in a list rather than on the stack, since their chains can be long or circular. */
  check(): Incompatibility[] {
    for (const comparison of this.#comparisons) {
      this.#current = comparison;
      comparison.run();
    }
    const failed = new Set(this.#comparisons.filter(({ found }) => found.length > 0));
    for (const { users } of failed) {
      for (const { comparison, path } of users) {
        this.#current = comparison;
        this.#report('FIELD_NAMED_TYPE_CHANGED', path, "the field's imported type has changed incompatibly");
        failed.add(comparison);
      }
    }
    const all = this.#comparisons.flatMap(({ found }) => found);
    return [...new Map(all.map((item) => [`${item.rule} ${item.path}`, item])).values()];
  }

  #schedule(run: () => void): Comparison {
    const comparison = { run, found: [], users: [] };
    this.#comparisons.push(comparison);
    return comparison;
  }

  readonly #report: Report = (rule, path, message) => {
    this.options.budget.spend(20 + ((path.length + message.length) >> 2));
    this.#current.found.push({ rule, path, message });
  };

  #scopes(reader: Scope, writer: Scope, path: string): void {
    const messages = new Map(reader.messages.map((message) => [message.name, message]));
    this.options.budget.spend(4 * (messages.size + writer.messages.length + reader.enums.length));
    for (const written of writer.messages) {
      const read = messages.get(written.name);
      if (read !== undefined) this.#messages(read, written, `${path}/${written.name}`);
      else if (!isMapEntry(written))
        this.#report(
          'MESSAGE_REMOVED',
          `${path}/${written.name}`,
          `the reader lacks the message ${written.fullName}`,
        );
    }
    if (!this.options.isStrict) return;
    const enums = new Map<string, Enum>(reader.enums.map((type) => [type.name, type]));
    for (const written of writer.enums) {
      const read = enums.get(written.name);
      if (read !== undefined)
        strictEnumChanges(read, written, `${path}/${written.name}`, this.options, this.#report);
    }
  }

  #messages(reader: Message, writer: Message, path: string): void {
    this.options.budget.spend(
      100 + 50 * (reader.fields.length + writer.fields.length + reader.oneofs.length + writer.oneofs.length),
    );
    const [read, written] = [byNumber(reader.fields), byNumber(writer.fields)];
    this.#oneofs(read, written, path);
    for (const [number, old] of written) {
      const field = read.get(number);
      if (field !== undefined) this.#fields(field, old, pathOf(path, field));
      else if (old.label === 'required')
        this.#report(
          'REQUIRED_FIELD_REMOVED',
          pathOf(path, old),
          `the reader lacks the required field ${old.name}`,
        );
    }
    for (const [number, field] of read) {
      if (field.label === 'required' && written.get(number)?.oneof !== null)
        this.#report(
          'REQUIRED_FIELD_ADDED',
          pathOf(path, field),
          `the reader requires ${field.name}, which the writer may leave out`,
        );
    }
    if (this.options.isStrict) strictReservations(reader, writer, path, this.options, this.#report);
    this.#scopes(reader, writer, path);
  }

  /** A reader keeps only one field of a oneof, and takes a member that it lacks for an empty oneof. */
  #oneofs(read: ReadonlyMap<number, Field>, written: ReadonlyMap<number, Field>, path: string): void {
    const kept = [...written.values()].filter(({ number }) => read.has(number));
    const readOneofs = Map.groupBy(kept, ({ number }) => read.get(number)!.oneof);
    for (const [oneof, members] of readOneofs) {
      if (oneof === null || new Set(members.map((old) => old.oneof ?? old)).size === 1) continue;
      const areMoved = members.filter((old) => old.oneof === null).length > 1;
      this.#report(
        areMoved ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF',
        `${path}/${oneof.name}`,
        `the writer can set several of the fields ${members.map(({ number }) => number).join(', ')} together, but the reader has them in one oneof`,
      );
    }
    // A oneof may go as a whole, with its name and all its members.
    const remaining = new Set([...kept, ...read.values()].map(({ oneof }) => oneof?.name));
    for (const old of written.values()) {
      if (old.oneof !== null && !read.has(old.number) && remaining.has(old.oneof.name))
        this.#report(
          'ONEOF_FIELD_REMOVED',
          pathOf(path, old),
          `the reader's oneof lacks the field ${old.name}`,
        );
    }
  }

  #fields(reader: Field, writer: Field, path: string, isInMap = false): void {
    this.options.budget.spend(10 + (reader.type?.options.length ?? 0) + (writer.type?.options.length ?? 0));
    const kind = kindOf(reader);
    const types = (): string =>
      `${reader.name} is read as ${describe(reader)}, but written as ${describe(writer)}`;
    if (kind !== kindOf(writer) || (reader.form === 'group') !== (writer.form === 'group')) {
      this.#report('FIELD_KIND_CHANGED', path, types());
      return;
    }
    if (kind === 'map') {
      // Only a stored schema can have a map in a map, and that may be itself.
      if (isInMap) return;
      const written = mapEntryOf(writer)!;
      for (const [index, field] of mapEntryOf(reader)!.entries())
        this.#fields(field, written[index]!, path, true);
      return;
    }
    if (kind === 'message') {
      if (!this.#namedTypes(reader, writer, path)) this.#report('FIELD_NAMED_TYPE_CHANGED', path, types());
    } else if (familyOf(reader) !== familyOf(writer)) {
      this.#report('FIELD_SCALAR_KIND_CHANGED', path, types());
      return;
    } else if (
      reader.label !== null &&
      writer.label !== null &&
      reader.label !== writer.label &&
      familyOf(reader) !== 'bytes'
    ) {
      this.#report(
        'FIELD_NUMERIC_LABEL_CHANGED',
        path,
        `${reader.name} is read as ${reader.label}, but written as ${writer.label}`,
      );
      return;
    }
    checkNarrowing(reader, writer, path, this.options, this.#report);
    if (this.options.isStrict) strictFieldChanges(reader, writer, path, this.options, this.#report);
  }

  /** Returns whether the names match. The package of an imported type may differ. */
  #namedTypes(readerField: Field, writerField: Field, path: string): boolean {
    const [reader, writer] = [readerField.type, writerField.type] as [Message | null, Message | null];
    if (reader === null || writer === null) return readerField.typeName === writerField.typeName;
    // The type of a group has the name of its field, which may change.
    const isGroup = readerField.form === 'group';
    if (!isGroup && localName(reader) !== localName(writer)) return false;
    const isComparedByName = !isGroup && this.#local.has(reader) && this.#local.has(writer);
    if (reader === writer || isComparedByName) return true;
    if (!this.#imported.has(reader)) this.#imported.set(reader, new Map());
    const pairs = this.#imported.get(reader)!;
    if (!pairs.has(writer))
      pairs.set(
        writer,
        this.#schedule(() => this.#messages(reader, writer, `#/${localName(reader).replaceAll('.', '/')}`)),
      );
    pairs.get(writer)!.users.push({ comparison: this.#current, path });
    return true;
  }
}
