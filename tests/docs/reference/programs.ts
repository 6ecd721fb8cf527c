/** Renders the table of programs in tests/README.md from tests/programs.cjs. */
import { code, table } from './table';

type Programs = Readonly<Record<string, { readonly about: string }>>;
const { COMMANDS } = require('../../programs.cjs') as {
  readonly COMMANDS: Readonly<Record<string, Programs>>;
};

export function renderPrograms(): string {
  const rows = Object.entries(COMMANDS).flatMap(([script, programs]) =>
    Object.entries(programs).map(([name, { about }]) => [code(`npm run ${script} -- ${name}`), about]),
  );
  return table(['command', 'subject'], rows);
}
