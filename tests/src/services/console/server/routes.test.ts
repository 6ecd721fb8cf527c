import { isChange } from '../../../../../src/services/console/server/change-routes';
import { calls, streams } from '../../../../../src/services/console/server/routes';

test('a read-only console rejects exactly the routes that change something', () => {
  const names = [...Object.keys(calls), ...Object.keys(streams)];
  expect(names.filter((name) => isChange(name, { execute: true }))).toEqual([
    'topic/create',
    'topic/alter',
    'topic/empty',
    'topic/delete',
    'produce',
    'group/reset',
    'group/delete',
    'subject/register',
    'subject/configure',
    'subject/delete',
    'connector/control',
    'connector/create',
    'connector/alter',
    'connector/delete',
    'connector/snapshot',
    'acl/add',
    'acl/remove',
    'user/set',
    'user/remove',
    'quota/set',
    'setting/alter',
  ]);
  expect(isChange('group/reset', { execute: false })).toBe(false);
  const commands = ['faults', 'reset', 'unknown', ['time']];
  expect(commands.map((command) => isChange('test', { command }))).toEqual([false, true, true, true]);
});
