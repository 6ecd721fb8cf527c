import { Input } from '../../../../../src/services/console/server/input';
import { calls, isChange, streams } from '../../../../../src/services/console/server/routes';

test('a read-only console rejects exactly the routes that change something', () => {
  const names = [...Object.keys(calls), ...Object.keys(streams)];
  expect(names.filter((name) => isChange(name, new Input({ execute: true })))).toEqual([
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
  expect(isChange('group/reset', new Input({ execute: false }))).toBe(false);
  const commands = ['faults', 'reset', 'unknown', ['time']];
  expect(commands.map((command) => isChange('test', new Input({ command })))).toEqual([
    false,
    true,
    true,
    true,
  ]);
});
