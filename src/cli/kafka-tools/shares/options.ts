/** The options of `kafka-share-groups`, their valid combinations, and the groups that they name. */

import { type ListedGroup, listGroups } from '../../../client/admin/groups';
import type { Cluster } from '../../../client/cluster';
import { excludeScenarios, groupOptions } from '../groups/options';
import { exclude, flag, type ParsedOptions, require, UsageError } from '../shell/options';

const {
  'by-duration': _duration,
  'shift-by': _shift,
  'validate-regex': _pattern,
  type: _type,
  ...common
} = groupOptions;

export const shareOptions = {
  ...common,
  'all-groups': flag('Describe or delete all share groups'),
  'dry-run': flag('Show the new offsets without applying them'),
} as const;

type ShareOption = keyof typeof shareOptions;
export type ShareArgs = ParsedOptions<ShareOption>;

const actions = ['list', 'describe', 'delete', 'reset-offsets', 'delete-offsets'] as const;

export const shareGroups = async (cluster: Cluster): Promise<readonly ListedGroup[]> =>
  (await listGroups(cluster)).filter(({ type }) => type === 'share');

export async function chosenGroups(cluster: Cluster, options: ShareArgs): Promise<readonly string[]> {
  if (!options.has('all-groups')) return [...new Set(options.texts('group'))].sort();
  return (await shareGroups(cluster)).map(({ group }) => group);
}

/** @throws UsageError */
export function checkOptions(options: ShareArgs): void {
  require(options, 'bootstrap-server');
  const count = (...names: readonly ShareOption[]): number =>
    names.filter((name) => options.has(name)).length;
  const demand = (action: ShareOption, holds: boolean, message: string): void => {
    if (options.has(action) && !holds) throw new UsageError(`Option [${action}] ${message}`);
  };
  const demandOne = (action: ShareOption, ...names: readonly ShareOption[]): void =>
    demand(action, count(...names) > 0, `takes one of these options: [${names.join('], [')}]`);

  demandOne('describe', 'all-groups', 'group');
  demand(
    'describe',
    count('members', 'offsets', 'state') < 2,
    'takes at most one of these options: [members], [offsets], [state]',
  );
  demand('describe', options.text('state') === null, 'does not take a value for [state]');
  demand('delete', count('group', 'all-groups') > 0, 'takes the options [group] or [all-groups].');
  demand('delete', count('group', 'all-groups') < 2, 'takes either [group] or [all-groups], not both.');
  demand('delete', count('topic', 'all-topics') === 0, 'does not take the options [topic] or [all-topics].');
  demand('delete-offsets', count('group', 'topic') === 2, 'takes the following options: [group], [topic]');
  demand('reset-offsets', count('execute', 'dry-run') < 2, 'only accepts one of [execute] and [dry-run]');
  demand('reset-offsets', count('execute', 'dry-run') > 0, 'takes the option: [execute] or [dry-run]');
  demand('reset-offsets', options.has('group'), 'takes the option: [group]');
  demandOne('reset-offsets', 'all-topics', 'from-file', 'topic');
  demandOne(
    'reset-offsets',
    'from-file',
    'to-current',
    'to-datetime',
    'to-earliest',
    'to-latest',
    'to-offset',
  );
  if (options.has('reset-offsets')) excludeScenarios(options as ParsedOptions);
  exclude(options, 'group', 'all-groups', 'list');
  exclude(options, 'topic', 'all-topics', 'list', 'describe');
  if (count(...actions) !== 1)
    throw new UsageError(`Command must include exactly one action: --${actions.join(', --')}.`);
}
