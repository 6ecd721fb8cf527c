// The admin commands, run in this process against one broker.
import { aclCommand } from '../../../../src/cli/commands/acl';
import { useAdminBroker } from '../../../support/admin-broker';

const admin = useAdminBroker();

const lines = (text: string): readonly string[] => text.trimEnd().replace(/ +/g, ' ').split('\n');

describe('acl', () => {
  const acl = (line: string): Promise<string> => admin.run(aclCommand, line);

  test('add is repeatable, list finds prefixed ACLs by topic name, and remove takes only what matches', async () => {
    await acl('add --allow alice --operation read --topic orders- --prefixed');
    expect(lines(await acl('add --allow alice --consumer --topic orders- --group g --prefixed'))).toEqual([
      'PRINCIPAL PERMISSION OPERATION RESOURCE NAME PATTERN HOST RESULT',
      'User:alice allow read group g prefixed * added',
      'User:alice allow describe topic orders- prefixed * added',
      'User:alice allow read topic orders- prefixed * exists',
    ]);
    expect(await acl('remove --allow alice --dry-run')).toContain('matches');
    expect(await acl('remove --allow alice --operation describe --topic orders- --prefixed')).toContain(
      'removed',
    );
    expect(JSON.parse(await acl('list --topic orders-eu --json'))).toMatchObject([
      { name: 'orders-', operation: 'READ' },
    ]);
    expect(lines(await acl('remove --allow alice'))).toHaveLength(3);
    expect(await acl('list --json')).toBe('[]\n');
  });

  test.each([
    ['add --topic t --operation read', 'Specify a principal'],
    ['add --allow a --operation read', 'Specify a resource'],
    ['add --allow a --topic t', 'Specify --operation'],
    ['add --allow a --group g --operation write', '--operation write: a group supports all, read'],
    ['add --allow a --topic t --group g --producer', '--producer does not apply to a group'],
    ['add --allow a --topic t* --producer', '--topic t* matches no topic'],
    ['remove --topic t', 'Specify a principal'],
    ['remove --all-principals', 'Specify a resource'],
    ['remove --deny nobody', 'No ACL matches'],
  ])('%s fails: %s', async (line, message) => {
    expect(lines(await acl(line))).toEqual([expect.stringContaining(`! pyralog: ${message}`), 'exit 1']);
  });
});
