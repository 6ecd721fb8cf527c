/** The frame around all views, and the choice of the view. */
import { computed } from '@preact/signals';
import { useEffect, useErrorBoundary, useRef } from 'preact/hooks';
import { call, noticingDelay, setToken } from './core/api';
import { useKeys } from './core/keys';
import { go, link, route } from './core/router';
import { isReadOnly, session, sessionError } from './core/session';
import { Badge, Button, IconButton } from './ui/controls';
import { closeDialog, Dialog, Overlays, openDialog } from './ui/dialog';
import { Icon } from './ui/icon';
import { Facts, Header } from './ui/layout';
import { Empty, Failed, Notice } from './ui/states';
import { Access } from './views/access';
import { BrokerSettings } from './views/broker-settings';
import { Clients } from './views/clients';
import { Connector } from './views/connector';
import { Connectors } from './views/connectors';
import { AllEvents } from './views/events';
import { Group } from './views/group';
import { Groups } from './views/groups';
import { Jump } from './views/jump';
import { Login } from './views/login';
import { Mirrors } from './views/mirrors';
import { Overview } from './views/overview';
import { ProblemCount } from './views/problems';
import { Schemas, Subject } from './views/schemas';
import { Search } from './views/search';
import { TestBanner, Tests } from './views/tests';
import { Topic } from './views/topic';
import { Topics } from './views/topics';

const THEME_KEY = 'pyralog.theme';

/** Each section with the key that leads to it after `g`. */
const SECTIONS = [
  { name: 'overview', title: 'Overview', key: 'o', View: Overview },
  { name: 'topics', title: 'Topics', key: 't', View: Topics },
  { name: 'search', title: 'Search', key: 'f', View: Search },
  { name: 'groups', title: 'Groups', key: 'g', View: Groups },
  { name: 'schemas', title: 'Schemas', key: 's', View: Schemas },
  { name: 'connectors', title: 'Connectors', key: 'n', View: Connectors },
  { name: 'clients', title: 'Clients', key: 'c', View: Clients },
  { name: 'events', title: 'Events', key: 'e', View: AllEvents },
  { name: 'access', title: 'Access', key: 'a', View: Access },
  { name: 'settings', title: 'Settings', key: 'b', View: BrokerSettings },
  { name: 'mirrors', title: 'Mirrors', key: 'm', View: Mirrors },
  { name: 'tests', title: 'Tests', key: 'x', View: Tests },
] as const;

export function applyTheme(): void {
  document.documentElement.dataset.theme = localStorage.getItem(THEME_KEY) ?? 'system';
}

/** Switching back to the system's theme follows the system again. */
function switchTheme(): void {
  const other = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark';
  if (localStorage.getItem(THEME_KEY) === other) localStorage.removeItem(THEME_KEY);
  else localStorage.setItem(THEME_KEY, other);
  applyTheme();
}

function showKeys(): void {
  const keys = {
    '/': 'Search or filter this view',
    'Ctrl K': 'Go to a topic, a group or a subject',
    '↑ ↓ or k j': 'Move in the list; also Page Up, Page Down, Home and End',
    Enter: 'Open the row',
    Escape: 'Close the panel or dialog',
    'Ctrl Enter': 'Submit the dialog',
    ...Object.fromEntries(SECTIONS.map(({ key, title }) => [`g then ${key}`, title])),
  };
  openDialog(
    <Dialog title="Keyboard shortcuts">
      <Facts of={keys} />
    </Dialog>,
  );
}

function useShortcuts(): void {
  const lastKey = useRef('');
  useKeys((key) => {
    const section = lastKey.current === 'g' ? SECTIONS.find((each) => each.key === key) : undefined;
    lastKey.current = section === undefined ? key : '';
    if (section !== undefined) go(link([section.name]));
    else if (key === '?') showKeys();
    return section !== undefined || key === '?';
  });
  useEffect(() => {
    const listener = (event: KeyboardEvent): void => {
      if (event.key !== 'k' || !(event.ctrlKey || event.metaKey) || document.querySelector('dialog')) return;
      event.preventDefault();
      openDialog(<Jump />);
    };
    addEventListener('keydown', listener);
    const unsubscribe = route.subscribe(closeDialog);
    return () => {
      removeEventListener('keydown', listener);
      unsubscribe();
      closeDialog();
    };
  }, []);
}

/** Loading the page again leaves nothing of this user in it. */
async function logOut(): Promise<void> {
  // The user may have left already, so a connection that hangs must not keep the tab logged in.
  await new Promise<unknown>((resolve) =>
    noticingDelay(call('logout', {}), () => resolve(null)).then(resolve, resolve),
  );
  setToken(null);
  location.reload();
}

function Sidebar() {
  const { version, nodeId, needsLogin, principal, tests } = session.value!;
  return (
    <header class="sidebar">
      <a class="brand" href="#/" aria-label="Pyralog">
        <img src="console/icon.svg" alt="" width="22" height="22" />
        <span>Pyralog</span>
      </a>
      <button
        type="button"
        class="button go-to"
        title="Go to"
        aria-keyshortcuts="Control+K"
        onClick={() => openDialog(<Jump />)}
      >
        <Icon name="jump" />
        <span>Go to</span>
        <kbd />
      </button>
      <nav aria-label="Sections">
        {SECTIONS.filter(({ name }) => name !== 'tests' || tests !== null).map(({ name, title }) => (
          <a
            key={name}
            href={link([name])}
            aria-label={title}
            title={title}
            aria-describedby={name === 'overview' ? 'problem-count' : undefined}
            aria-current={route.value.path[0] === name ? 'page' : undefined}
          >
            <Icon name={name} />
            <span>{title}</span>
            {name === 'overview' && <ProblemCount isOverviewOpen={route.value.path[0] === name} />}
          </a>
        ))}
      </nav>
      <div class="about">
        {isReadOnly.value && <Badge tone="info">read-only</Badge>}
        {needsLogin && <b title={principal ?? ''}>{principal}</b>}
        <span>
          Broker {nodeId} · {version}
        </span>
      </div>
      <div class="tools">
        <IconButton icon="theme" label="Switch between light and dark" onClick={switchTheme} />
        <IconButton icon="keyboard" label="Keyboard shortcuts" onClick={showKeys} />
        {needsLogin && <IconButton icon="logout" label="Log out" onClick={() => void logOut()} />}
      </div>
    </header>
  );
}

function View() {
  const [error, retry] = useErrorBoundary(reportError);
  const [section, name, tab = ''] = route.value.path;
  if (error) {
    return (
      <Empty icon="warning" title="The console could not show this view">
        <p>{String(error)}</p>
        <Button onClick={retry}>Try again</Button>
      </Empty>
    );
  }
  if (section === 'topics' && name) return <Topic topic={name} tab={tab} />;
  if (section === 'groups' && name !== undefined) return <Group group={name} />;
  if (section === 'schemas' && name) return <Subject subject={name} />;
  if (section === 'connectors' && name) return <Connector connector={name} />;
  const found = SECTIONS.find((each) => each.name === section);
  if (found !== undefined) return <found.View />;
  return (
    <>
      <Header title="Not found" />
      <Empty icon="search" title="The console has no such page" />
    </>
  );
}

function Console() {
  useShortcuts();
  const error = sessionError.value;
  return (
    <div class="console">
      <Sidebar />
      <main class={error ? 'offline' : ''}>
        {error && <Notice tone="bad">{error.message} What you see may be out of date. Reconnecting…</Notice>}
        <TestBanner />
        <View key={route.value.path.slice(0, 2).join('/')} />
      </main>
      <Overlays />
    </div>
  );
}

/** undefined before the first response. */
const principal = computed(() => session.value?.principal);

export function App() {
  if (principal.value === null) return <Login />;
  if (principal.value !== undefined) return <Console />;
  return <main class="centered">{sessionError.value && <Failed error={sessionError.value} />}</main>;
}
