/**
 * Shell completion scripts. They embed all commands and options, because starting Node on each key press
 * would take a tenth of a second.
 */
import type { OptionOutline, Outline } from './outline';

export const shells = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof shells)[number];

/** A command with its path, as `/topic/create`; '' is the program itself. */
interface CommandPath {
  readonly path: string;
  readonly command: Outline;
}

function commandPathsOf(command: Outline, path = ''): readonly CommandPath[] {
  const below = [...command.commands].flatMap(([name, own]) => commandPathsOf(own, `${path}/${name}`));
  return [{ path, command }, ...below];
}

export function completionScript(shell: Shell, outline: Outline): string {
  const commandPaths = commandPathsOf(outline);
  return { bash, zsh, fish }[shell](commandPaths);
}

const spellings = ({ aliases, name }: OptionOutline): readonly string[] =>
  [name, ...aliases].map((one) => (one.length === 1 ? `-${one}` : `--${one}`));

const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** Cases of a shell's `case` that find the path of the command in the words before the cursor. */
const known = (commandPaths: readonly CommandPath[]): string =>
  commandPaths
    .slice(1)
    .map(({ path }) => path)
    .join('|');

/** For each command and option with fixed values a case `PATH OPTION` with these values. */
function choiceCases(
  commandPaths: readonly CommandPath[],
  line: (choices: readonly string[]) => string,
): string {
  return commandPaths
    .flatMap(({ command, path }) =>
      command.options
        .filter(({ choices }) => choices.length > 0)
        .map((option) => {
          const cases = spellings(option).map((one) => quoted(`${path} ${one}`));
          return `    ${cases.join('|')}) ${line(option.choices)}; return;;\n`;
        }),
    )
    .join('');
}

function bash(commandPaths: readonly CommandPath[]): string {
  const cases = commandPaths.map(({ command, path }) => {
    const options = command.options.map(({ name }) => `--${name}`).join(' ');
    return `    ${quoted(path)}) names=${quoted([...command.commands.keys()].join(' '))}; options=${quoted(`${options} --help`)};;\n`;
  });
  return `# Completion for bash: source <(pyralog completion bash)
_pyralog() {
  local at= word names= options= current=\${COMP_WORDS[COMP_CWORD]}
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$at/$word" in ${known(commandPaths)}) at="$at/$word";; esac
  done
  case "$at \${COMP_WORDS[COMP_CWORD-1]}" in
${choiceCases(commandPaths, (choices) => `COMPREPLY=($(compgen -W ${quoted(choices.join(' '))} -- "$current"))`)}  esac
  case "$at" in
${cases.join('')}  esac
  case "$current" in -*) names=$options;; esac
  COMPREPLY=($(compgen -W "$names" -- "$current"))
}
complete -o default -F _pyralog pyralog
`;
}

function zsh(commandPaths: readonly CommandPath[]): string {
  const described = (word: string, text: string): string => quoted(`${word}:${text.replaceAll(':', '\\:')}`);
  const cases = commandPaths.map(({ command, path }) => {
    const names = [...command.commands].map(([name, own]) => described(name, own.describe));
    const options = command.options.map(({ describe, name }) => described(`--${name}`, describe));
    return `    ${quoted(path)}) names=(${names.join(' ')}); options=(${options.join(' ')});;\n`;
  });
  return `#compdef pyralog
# Completion for zsh: source <(pyralog completion zsh), after compinit
_pyralog() {
  local at= word
  local -a names options
  for word in \${words[2,CURRENT-1]}; do
    case "$at/$word" in ${known(commandPaths)}) at="$at/$word";; esac
  done
  case "$at \${words[CURRENT-1]}" in
${choiceCases(commandPaths, (choices) => `compadd -- ${choices.join(' ')}`)}  esac
  case "$at" in
${cases.join('')}  esac
  if [[ \${words[CURRENT]} == -* ]]; then _describe option options
  elif (( $#names )); then _describe command names
  else _files; fi
}
compdef _pyralog pyralog
`;
}

function fish(commandPaths: readonly CommandPath[]): string {
  const lines = commandPaths.flatMap(({ command, path }) => {
    const here = `complete -c pyralog -n ${quoted(`__pyralog_at "${path}"`)}`;
    const names = [...command.commands].map(
      ([name, own]) => `${here} -f -a ${name} -d ${quoted(own.describe)}`,
    );
    const options = command.options.map(({ aliases, choices, describe, name, type }) => {
      const short = aliases.filter((one) => one.length === 1).map((one) => ` -s ${one}`);
      const value =
        choices.length > 0 ? ` -x -a ${quoted(choices.join(' '))}` : type === 'boolean' ? '' : ' -r';
      return `${here} -l ${name}${short.join('')}${value} -d ${quoted(describe)}`;
    });
    return [...names, ...options];
  });
  return `# Completion for fish: pyralog completion fish | source
function __pyralog_at
  set -l at ''
  for word in (commandline -opc)[2..]
    switch "$at/$word"
      case ${commandPaths
        .slice(1)
        .map(({ path }) => path)
        .join(' ')}
        set at "$at/$word"
    end
  end
  test "$at" = "$argv[1]"
end
${lines.join('\n')}
`;
}
