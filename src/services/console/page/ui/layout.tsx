import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { ago, dateTime, visible } from '../core/format';
import { useKeys } from '../core/keys';
import { link, linkHere, replace } from '../core/router';
import { nowMs } from '../core/session';
import { FOCUSABLE, IconButton } from './controls';
import { Resizer } from './resizer';

interface HeaderProps {
  title: string;
  /** The list that this view belongs to. */
  parent?: 'Topics' | 'Groups' | 'Schemas' | 'Connectors';
  children?: ComponentChildren;
  actions?: ComponentChildren;
}

export function Header({ title, parent, children, actions }: HeaderProps) {
  useEffect(() => {
    document.title = `${visible(title)} · Pyralog`;
  }, [title]);
  return (
    <header class="header">
      {parent && (
        <a class="parent" href={link([parent.toLowerCase()])}>
          {parent}
        </a>
      )}
      <h1 title={title}>{title}</h1>
      {children}
      <div class="actions">{actions}</div>
    </header>
  );
}

interface TabsProps {
  label: string;
  /** Of the first tab. Each other tab adds its title in lower case. */
  path: readonly string[];
  titles: readonly string[];
  shown: string;
}

export function Tabs({ label, path, titles, shown }: TabsProps) {
  return (
    <nav class="tabs" aria-label={label}>
      {titles.map((title, at) => (
        <a
          key={title}
          href={link(at === 0 ? path : [...path, title.toLowerCase()])}
          aria-current={title === shown ? 'page' : undefined}
        >
          {title}
        </a>
      ))}
    </nav>
  );
}

interface CardProps {
  title: string;
  aside?: ComponentChildren;
  children: ComponentChildren;
}

export function Card({ title, aside, children }: CardProps) {
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
        <div class="actions">{aside}</div>
      </header>
      {children}
    </section>
  );
}

/** The scrolling body of a view. It takes the focus, so that the keyboard can scroll it. */
export function Scroller({
  label,
  kind = 'page',
  children,
}: {
  label: string;
  kind?: string;
  children: ComponentChildren;
}) {
  return (
    <section class={`scroller ${kind}`} aria-label={label} {...FOCUSABLE}>
      {children}
    </section>
  );
}

interface PanelProps {
  label: string;
  title: ComponentChildren;
  /** The URL's parameter that opens it. */
  parameter: string;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

const panelWidth = signal<number | null>(null);

/** The details of a list's selected row. */
export function Panel({ label, title, parameter, actions, children }: PanelProps) {
  const close = (): true => {
    document.querySelector<HTMLElement>('.table.main a[aria-current]')?.focus();
    replace(linkHere({ [parameter]: null }));
    return true;
  };
  const resize = (width: number | null): void => {
    panelWidth.value = width;
  };
  useKeys((key) => key === 'Escape' && close());
  return (
    <aside class="panel" aria-label={label} style={{ width: panelWidth.value && `${panelWidth.value}px` }}>
      <Resizer direction={-1} widthMin={280} onResize={resize} />
      <header>
        <h2>{title}</h2>
        <div class="actions">
          {actions}
          <IconButton icon="close" label="Close" onClick={close} />
        </div>
      </header>
      <Scroller label="Details" kind="details">
        {children}
      </Scroller>
    </aside>
  );
}

/** Labels with their values. Those that are null or false are left out. */
export function Facts({
  of,
  kind = 'facts',
}: {
  of: Record<string, ComponentChildren>;
  kind?: 'facts' | 'figures';
}) {
  return (
    <dl class={kind}>
      {Object.entries(of)
        .filter(([, value]) => value !== null && value !== false)
        .map(([label, value]) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

export function Ago({ atMs }: { atMs: number | null }) {
  return <span title={atMs === null ? undefined : dateTime(atMs)}>{ago(atMs, nowMs.value)}</span>;
}

export const TopicLink = ({ topic }: { topic: string }) => <a href={link(['topics', topic])}>{topic}</a>;

export const GroupLink = ({ group }: { group: string }) => (
  <a href={link(['groups', group])}>{group || '""'}</a>
);

export const ConnectorLink = ({ connector }: { connector: string }) => (
  <a href={link(['connectors', connector])}>{connector}</a>
);

export const ClientLink = ({ clientId }: { clientId: string }) => (
  <a href={link(['clients'], { q: clientId })}>{clientId || '(no client id)'}</a>
);
