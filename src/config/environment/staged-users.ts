/** SCRAM users that a start script added with `kafka-configs --zookeeper` before the broker ran. */
import type { ContainerSources, ImageSettings } from './variables';

/** One user per line, in the syntax of `initial.scram.users`. The image has this file, empty. */
export const STAGED_USERS_FILE = '/etc/kafka/docker/initial-users';

const KEY = 'initial.scram.users';

export function withStagedUsers(image: ImageSettings, { file }: ContainerSources): ImageSettings {
  const staged = Buffer.from(file(STAGED_USERS_FILE) ?? [])
    .toString()
    .split('\n')
    .filter((line) => line !== '');
  if (staged.length === 0) return image;
  const all = [...(image.settings.get(KEY)?.split(';') ?? []), ...staged];
  // The last password of a user and mechanism wins.
  const users = new Map(all.map((user) => [user.split(',')[0], user]));
  return { ...image, settings: new Map([...image.settings, [KEY, [...users.values()].join(';')]]) };
}
