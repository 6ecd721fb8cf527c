const PATHS = {
  overview: 'M1.5 8.5h3l2-5.5 3 10 2-4.5h3',
  topics: 'M2.5 4h11M2.5 8h11M2.5 12h7',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9zM10.5 10.5l3.2 3.2',
  groups:
    'M6 3a2.25 2.25 0 1 0 0 4.5A2.25 2.25 0 0 0 6 3zM1.8 13.2c.3-4.3 8.1-4.3 8.4 0M10.7 3.2a2.2 2.2 0 0 1 0 4.1M12 10.2c1.3.5 2 1.5 2.2 3',
  schemas: 'M5.5 2.5c-3.5 0-.5 5.5-3.5 5.5 3 0 0 5.5 3.5 5.5M10.5 2.5c3.5 0 .5 5.5 3.5 5.5-3 0 0 5.5-3.5 5.5',
  clients: 'M5.5 1.8v3M10.5 1.8v3M3.5 5h9v2.5a4.5 4 0 0 1-9 0zM8 11.5v3',
  events: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2zM8 4.8V8l2.2 1.5',
  tests: 'M5.5 2h5M6.5 2v4.5l-3.7 6.2c-.3.6 0 1.3.8 1.3h8.8c.8 0 1.1-.7.8-1.3L9.5 6.5V2M4.5 10h7',
  connectors: 'M1.5 5.5h4v5h-4zM10.5 5.5h4v5h-4zM5.5 8h5',
  access: 'M8 1.8 2.8 3.8v4c0 3 2 5.2 5.2 6.4 3.2-1.2 5.2-3.4 5.2-6.4v-4z',
  settings: 'M2 4.5h12M2 11.5h12M5.5 2.5v4M10.5 9.5v4',
  mirrors: 'M8 1.5v13M5.5 4.5v7H1.8zM10.5 4.5v7h3.7z',
  close: 'M4 4l8 8M12 4l-8 8',
  plus: 'M8 3v10M3 8h10',
  check: 'M3 8.5l3.2 3.2L13 4.5',
  copy: 'M5.5 5.5h8v8h-8zM10.5 3.5v-1h-8v8h1',
  download: 'M8 2.5v8M4.7 7.5 8 10.7l3.3-3.2M3 13.5h10',
  warning: 'M8 2.2 1.7 13.3h12.6zM8 6.5v3.2M8 11.5v.1',
  lock: 'M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 0 1 5 0v2',
  theme: 'M13.5 9.5A5.8 5.8 0 0 1 6.5 2.5a5.8 5.8 0 1 0 7 7z',
  keyboard: 'M1.5 4h13v8h-13zM4 6.7h.1M6.7 6.7h.1M9.3 6.7h.1M12 6.7h-.1M5 9.5h6',
  logout: 'M6.5 2.5h-4v11h4M10.5 5l3 3-3 3M13.5 8h-7',
  jump: 'M2.5 8h10M9 4.5 12.5 8 9 11.5',
} as const;

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
