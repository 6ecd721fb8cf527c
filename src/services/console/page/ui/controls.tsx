import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Denial } from '../../server/common-api';
import { useKeys } from '../core/keys';
import { linkHere, parameter, replace } from '../core/router';
import { copyText } from '../core/save';
import { isReadOnly } from '../core/session';
import { showFailure } from '../core/toast';
import { Icon, type IconName } from './icon';

/** The attributes of an element that scrolls: the keyboard can scroll only what takes the focus. */
export const FOCUSABLE = { tabIndex: 0 };

interface ButtonProps {
  /** Until a promise that it returns has settled, the button is busy and ignores clicks. */
  onClick: () => unknown;
  children: ComponentChildren;
  icon?: IconName;
  kind?: 'primary' | 'danger' | 'quiet';
  label?: string;
  denial?: Denial | undefined;
}

/** A denied button still takes the focus and a click, so that the keyboard and a finger reach the reason too. */
const actionOf = (onClick: () => void, denial: Denial) =>
  denial === null
    ? { onClick }
    : { 'aria-disabled': true, title: denial, onClick: () => showFailure(denial) };

export function Button({ onClick, children, icon, kind, label, denial = null }: ButtonProps) {
  const [isBusy, setIsBusy] = useState(false);
  const click = (): void => {
    const result = isBusy ? null : onClick();
    if (!(result instanceof Promise)) return;
    setIsBusy(true);
    void result.finally(() => setIsBusy(false));
  };
  return (
    <button
      type="button"
      class={`button ${kind ?? ''}`}
      aria-label={label}
      aria-busy={isBusy || undefined}
      {...actionOf(click, denial)}
    >
      {icon && <Icon name={icon} />}
      {children}
    </button>
  );
}

/** A button that changes the broker. A read-only console has none. */
export function ChangeButton(props: ButtonProps) {
  return isReadOnly.value ? null : <Button {...props} />;
}

export function IconButton({
  icon,
  label,
  onClick,
  denial = null,
}: Pick<ButtonProps, 'denial' | 'onClick'> & { icon: IconName; label: string }) {
  return (
    <button
      type="button"
      class="button quiet square"
      aria-label={label}
      title={label}
      {...actionOf(onClick, denial)}
    >
      <Icon name={icon} />
    </button>
  );
}

export function CopyButton({ text, label }: { text: string; label: string }) {
  const [copied, setCopied] = useState<string | null>(null);
  const copy = () => void copyText(text).then(() => setCopied(text));
  return <IconButton icon={copied === text ? 'check' : 'copy'} label={label} onClick={copy} />;
}

export function Command({ text }: { text: string }) {
  return (
    <div class="command">
      <code>{text.length > 600 ? `${text.slice(0, 600)}…` : text}</code>
      <CopyButton text={text} label="Copy the command" />
    </div>
  );
}

export type Tone = 'good' | 'warning' | 'bad' | 'info' | 'plain';

export function Badge({ tone = 'plain', children }: { tone?: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

interface ChoiceProps<T extends string> {
  label: string;
  value: T;
  /** Each value with its label. */
  options: readonly (readonly [T, string])[];
  onChange: (value: T) => void;
}

export function Segments<T extends string>({ label, value, options, onChange }: ChoiceProps<T>) {
  return (
    <fieldset class="segments" aria-label={label}>
      {options.map(([option, text]) => (
        <button key={option} type="button" aria-pressed={option === value} onClick={() => onChange(option)}>
          {text}
        </button>
      ))}
    </fieldset>
  );
}

export function Select<T extends string>({ label, value, options, onChange }: ChoiceProps<T>) {
  return (
    <select aria-label={label} value={value} onChange={(event) => onChange(event.currentTarget.value as T)}>
      {options.map(([option, text]) => (
        <option key={option} value={option}>
          {text}
        </option>
      ))}
    </select>
  );
}

/** A checkbox whose state is the URL's parameter `name`. */
export function Toggle({ name, label, title }: { name: string; label: string; title?: string }) {
  const isOn = parameter(name) !== '';
  return (
    <label class="toggle" title={title}>
      <input type="checkbox" checked={isOn} onChange={() => replace(linkHere({ [name]: isOn ? null : 1 }))} />
      {label}
    </label>
  );
}

interface BoxProps {
  label: string;
  placeholder: string;
  value: string;
  onCommit: (value: string) => void;
  /** Commit at each key instead of at Enter. */
  isInstant?: boolean;
  /** The view's main box: it has the icon, and `/` leads to it. */
  isMain?: boolean;
}

/** A text field in a toolbar. Escape and the down arrow leave it. */
export function Box({ label, placeholder, value, onCommit, isInstant, isMain }: BoxProps) {
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    input.current!.value = value;
  }, [value]);
  useKeys((key) => {
    if (key !== '/' || !isMain) return false;
    input.current!.focus();
    input.current!.select();
    return true;
  });
  return (
    <div class={isMain ? 'box main' : 'box'}>
      {isMain && <Icon name="search" />}
      <input
        ref={input}
        type="search"
        aria-label={label}
        title={isMain ? undefined : label}
        placeholder={placeholder}
        autocomplete="off"
        spellcheck={false}
        onInput={({ currentTarget: { value: text } }) => (isInstant || text === '') && onCommit(text)}
        onBlur={({ currentTarget: { value: text } }) =>
          !isMain && text.trim() !== value && onCommit(text.trim())
        }
        onKeyDown={(event) => {
          if (event.key === 'Enter') onCommit(event.currentTarget.value.trim());
          if (event.key !== 'Escape' && event.key !== 'ArrowDown') return;
          event.preventDefault();
          event.currentTarget.blur();
          if (event.key === 'ArrowDown')
            document.querySelector<HTMLElement>('.table.main a[tabindex="0"]')?.focus();
        }}
      />
      {isMain && <kbd>/</kbd>}
    </div>
  );
}

/** Filters a list in the page, by the URL's parameter `q`. */
export function FilterBox({ label }: { label: string }) {
  const commit = (q: string) => replace(linkHere({ q }));
  return <Box isMain isInstant label={label} placeholder={label} value={parameter('q')} onCommit={commit} />;
}

/** The items whose text contains every word of `query`, in any case. */
export function filtered<T>(items: readonly T[], query: string, textOf: (item: T) => string): readonly T[] {
  const words = query.toLowerCase().split(' ');
  return items.filter((item) => {
    const text = textOf(item).toLowerCase();
    return words.every((word) => text.includes(word));
  });
}
