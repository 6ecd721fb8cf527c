/** Ctrl+K: go to a topic, a group or a subject by a part of its name. */
import { useMemo, useState } from 'preact/hooks';
import { go, link } from '../core/router';
import { hasSchemas } from '../core/session';
import { useCall } from '../core/use-call';
import { filtered } from '../ui/controls';
import { closeDialog, Dialog } from '../ui/dialog';
import { Icon } from '../ui/icon';

const RESULTS_MAX = 10;
const NOUNS = { topics: 'Topic', groups: 'Group', schemas: 'Subject', search: 'Search all records' } as const;

interface Target {
  readonly kind: keyof typeof NOUNS;
  readonly name: string;
}

const hrefOf = ({ kind, name }: Target): string =>
  kind === 'search' ? link([kind], { q: name }) : link([kind, name]);

export function Jump() {
  const [query, setQuery] = useState('');
  const [cursor, setCursor] = useState(0);
  const topics = useCall('topics', {}).data?.topics;
  const groups = useCall('groups', {}).data?.groups;
  const subjects = useCall('subjects', hasSchemas.value ? {} : null).data?.subjects;
  const all = useMemo(
    (): Target[] => [
      ...(topics ?? [])
        .filter(({ isInternal }) => !isInternal)
        .sort((a, b) => (b.lastWriteMs ?? 0) - (a.lastWriteMs ?? 0))
        .map(({ topic }) => ({ kind: 'topics', name: topic }) as const),
      ...(groups ?? []).map(({ group }) => ({ kind: 'groups', name: group }) as const),
      ...(subjects ?? []).map(({ subject }) => ({ kind: 'schemas', name: subject }) as const),
    ],
    [topics, groups, subjects],
  );
  const matches = filtered(all, query, ({ name }) => name);
  // The shortest match is the closest.
  const results: Target[] = matches
    .toSorted((a, b) => (query === '' ? 0 : a.name.length - b.name.length))
    .slice(0, RESULTS_MAX);
  if (query.trim() !== '') results.push({ kind: 'search', name: query.trim() });
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    const target = results[cursor];
    if (step === undefined || target === undefined) return;
    event.preventDefault();
    if (step !== 0) return setCursor((cursor + step + results.length) % results.length);
    go(hrefOf(target));
    closeDialog();
  };
  return (
    <Dialog kind="jump" title="Go to">
      <input
        aria-label="Name"
        placeholder="A topic, a group, a subject, or text to search for"
        spellcheck={false}
        onKeyDown={onKeyDown}
        onInput={(event) => {
          setQuery(event.currentTarget.value);
          setCursor(0);
        }}
      />
      <ul>
        {results.map((target, at) => (
          <li key={hrefOf(target)}>
            <a href={hrefOf(target)} aria-current={at === cursor || undefined} onClick={closeDialog}>
              <Icon name={target.kind} />
              <span>{target.name}</span>
              <small>{NOUNS[target.kind]}</small>
            </a>
          </li>
        ))}
      </ul>
    </Dialog>
  );
}
