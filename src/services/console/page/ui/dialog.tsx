/** Modal dialogs, and the message after a change. */
import { signal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Change } from '../../server/common-api';
import { asApiError } from '../core/api';
import { refresh } from '../core/session';
import { showFailure, toast } from '../core/toast';
import { Button, Command, IconButton } from './controls';
import { Icon } from './icon';
import { Notice } from './states';

const TOAST_MS = 15_000;

const dialog = signal<VNode | null>(null);

export function openDialog(content: VNode | null): void {
  dialog.value = content;
}

export const closeDialog = (): void => openDialog(null);

/** Shows a change with its command, and brings the screen up to date. */
export function reportChange(message: string, { command }: Change): void {
  toast.value = { message, command };
  refresh();
}

export function reportFailure(error: unknown): void {
  showFailure(asApiError(error).message);
}

export function Overlays() {
  const [current, element] = [toast.value, useRef<HTMLDivElement>(null)];
  const dismiss = (): void => {
    toast.value = null;
  };
  useEffect(() => {
    if (current === null) return undefined;
    // The message stays while the user points at it or copies from it.
    const timer = setInterval(() => element.current?.matches(':hover, :focus-within') || dismiss(), TOAST_MS);
    return () => clearInterval(timer);
  }, [current]);
  return (
    <>
      {dialog.value}
      <div role="status" aria-label="Last change">
        {current && (
          <div class={current.command === null ? 'toast bad' : 'toast'} ref={element}>
            <header>
              <Icon name={current.command === null ? 'warning' : 'check'} />
              <span>{current.message}</span>
              <IconButton icon="close" label="Dismiss" onClick={dismiss} />
            </header>
            {current.command && <Command text={current.command} />}
          </div>
        )}
      </div>
    </>
  );
}

export function Dialog({
  title,
  kind = '',
  children,
}: {
  title: string;
  kind?: string;
  children: ComponentChildren;
}) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const [opened, opener] = [element.current!, document.activeElement as HTMLElement | null];
    opened.showModal();
    (
      opened.querySelector<HTMLElement>('[data-first]') ??
      opened.querySelector<HTMLElement>('input, textarea')
    )?.focus();
    return () => {
      opened.close();
      opener?.focus();
    };
  }, []);
  return (
    <dialog ref={element} class={kind} aria-label={title} onCancel={closeDialog}>
      <header>
        <h2>{title}</h2>
        <IconButton icon="close" label="Close" onClick={closeDialog} />
      </header>
      {children}
    </dialog>
  );
}

/** Returns the text of a form's field. */
export type Fields = (name: string) => string;

/** Runs `submit` for a form, one at a time, and keeps its failure. */
export function useSubmit(submit: (field: Fields) => Promise<void>) {
  const [state, setState] = useState({ isBusy: false, failure: '' });
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (state.isBusy) return;
    const data = new FormData(event.currentTarget as HTMLFormElement);
    setState({ isBusy: true, failure: '' });
    submit((name) => String(data.get(name) ?? '')).then(
      () => setState({ isBusy: false, failure: '' }),
      (error: unknown) => setState({ isBusy: false, failure: asApiError(error).message }),
    );
  };
  return { ...state, onSubmit };
}

interface FormDialogProps {
  title: string;
  /** The text of the button. */
  action: string;
  submit: (field: Fields) => Promise<void>;
  isDangerous?: boolean;
  isBlocked?: boolean;
  kind?: string;
  children: ComponentChildren;
}

/** Closes when `submit` succeeds, and otherwise shows why it failed. */
export function FormDialog({
  title,
  action,
  submit,
  isDangerous,
  isBlocked,
  kind = '',
  children,
}: FormDialogProps) {
  const { isBusy, failure, onSubmit } = useSubmit((field) => submit(field).then(closeDialog));
  const submitOnCtrlEnter = (event: KeyboardEvent): void => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey) && !isBlocked)
      (event.currentTarget as HTMLFormElement).requestSubmit();
  };
  return (
    <Dialog title={title} kind={kind}>
      <form onSubmit={onSubmit} onKeyDown={submitOnCtrlEnter}>
        <div class="form">{children}</div>
        {failure && <Notice tone="bad">{failure}</Notice>}
        <footer>
          <Button onClick={closeDialog}>Cancel</Button>
          <button
            type="submit"
            class={`button primary ${isDangerous ? 'danger' : ''}`}
            disabled={isBlocked}
            aria-busy={isBusy}
          >
            {action}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}

interface FieldProps {
  label: string;
  name: string;
  initial?: string | number;
  placeholder?: string;
  hint?: string;
  isRequired?: boolean;
  /** Makes it a field for whole numbers. */
  min?: number;
  isSecret?: boolean;
  onInput?: (value: string) => void;
}

export function Field({
  label,
  name,
  initial = '',
  placeholder,
  hint,
  isRequired,
  min,
  isSecret,
  onInput,
}: FieldProps) {
  const textKind = isSecret ? ({ type: 'password' } as const) : ({ type: 'text' } as const);
  const kind = min === undefined ? textKind : ({ type: 'number', min } as const);
  return (
    <div class="field">
      <label>
        {label}
        <input
          {...kind}
          name={name}
          defaultValue={String(initial)}
          placeholder={placeholder}
          required={isRequired}
          autocomplete={isSecret ? 'new-password' : 'off'}
          spellcheck={false}
          onInput={(event) => onInput?.(event.currentTarget.value)}
        />
      </label>
      {hint && <small>{hint}</small>}
    </div>
  );
}

interface ChoiceProps {
  label: string;
  name: string;
  options: readonly string[];
  initial?: string;
  /** The text of an option; by default its value. */
  textOf?: (option: string) => string;
  onChange?: (value: string) => void;
}

export function Choice({ label, name, options, initial = '', textOf = String, onChange }: ChoiceProps) {
  const [chosen, setChosen] = useState(initial);
  const choose = (value: string): void => {
    setChosen(value);
    onChange?.(value);
  };
  return (
    <div class="field">
      <label>
        {label}
        <select
          name={name}
          aria-label={label}
          value={options.includes(chosen) ? chosen : options[0]}
          onChange={(event) => choose(event.currentTarget.value)}
        >
          {options.map((option) => (
            <option key={option} value={option}>
              {textOf(option)}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
}

interface ConfirmProps {
  title: string;
  action: string;
  /** What the user must type first. */
  name?: string;
  run: () => Promise<void>;
  children: ComponentChildren;
}

/** Precedes a change that cannot be undone. */
export function Confirm({ title, action, name = '', run, children }: ConfirmProps) {
  const [typed, setTyped] = useState('');
  return (
    <FormDialog isDangerous title={title} action={action} isBlocked={typed !== name} submit={run}>
      <p>{children}</p>
      {name && <Field label="Type its name to confirm" name="name" placeholder={name} onInput={setTyped} />}
    </FormDialog>
  );
}
