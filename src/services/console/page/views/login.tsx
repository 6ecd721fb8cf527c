import { useLayoutEffect, useRef } from 'preact/hooks';
import { call, logoutReason, setToken } from '../core/api';
import { sessionError } from '../core/session';
import { STILL_WAITING, useSubmit } from '../ui/dialog';
import { Notice } from '../ui/states';

export function Login() {
  const user = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    document.title = 'Log in · Pyralog';
    user.current!.focus();
  }, []);
  const { isBusy, isLate, error, run } = useSubmit();
  const problem = error ?? sessionError.value;
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    run(event.currentTarget as HTMLFormElement, async (field) =>
      setToken((await call('login', { user: field('user'), password: field('password') })).token),
    );
  };
  return (
    <main class="centered">
      <form class="card form login" onSubmit={onSubmit}>
        <img src="console/icon.svg" alt="" width="36" height="36" />
        <h1>Log in to Pyralog</h1>
        <p class="muted">
          This broker requires authentication. Use the SASL user of a Kafka client. You get that user's
          permissions.
        </p>
        <label>
          User
          <input ref={user} name="user" autocomplete="username" required />
        </label>
        <label>
          Password
          <input name="password" type="password" autocomplete="current-password" required />
        </label>
        {isLate && <Notice>{STILL_WAITING}</Notice>}
        {problem ? (
          <Notice tone="bad">{problem.message}</Notice>
        ) : (
          logoutReason.value && <Notice>{logoutReason.value}</Notice>
        )}
        <button type="submit" class="button primary" aria-busy={isBusy}>
          Log in
        </button>
      </form>
    </main>
  );
}
