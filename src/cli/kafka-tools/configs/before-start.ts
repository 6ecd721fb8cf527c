/** `kafka-configs --zookeeper` in a container's start script: it adds SCRAM users before the broker runs. */
import { appendFileSync, existsSync } from 'node:fs';
import type { ConfigChange } from '../../../client/admin/configs';
import { STAGED_USERS_FILE } from '../../../config/environment/staged-users';
import { firstUserText, parseFirstUsers } from '../../../config/first-users';
import { illegal } from '../java/errors';
import { isBroker, processesHere } from '../shell/processes';
import type { Entity } from './options';
import { isPassword, saltedOf } from './quotas';

/**
 * Whether this container is configured as a broker that has not started yet. A file that is written in any other
 * container would never be read.
 */
export function isBeforeStart(env: NodeJS.ProcessEnv = process.env): boolean {
  const hasListeners = Object.keys(env).some((name) =>
    /^KAFKA_(?:CFG_)?(?:ADVERTISED_)?LISTENERS$/.test(name),
  );
  return (
    hasListeners &&
    !env.PYRALOG_BOOTSTRAP &&
    existsSync(STAGED_USERS_FILE) &&
    !processesHere().some(({ words }) => isBroker(words))
  );
}

/** Stores the salted passwords for the broker to read at its start. @throws JavaError */
export async function stageUser(
  entities: readonly Entity[],
  changes: readonly ConfigChange[],
  path = STAGED_USERS_FILE,
): Promise<void> {
  const [{ name, type }] = entities as [Entity];
  const passwords = changes.filter(isPassword).filter(({ operation }) => operation === 'set');
  if (entities.length > 1 || type !== 'users' || !name || passwords.length < changes.length)
    throw illegal(
      'Kafka no longer uses ZooKeeper: before the broker starts, only SCRAM passwords can be added. Run this command after the start, with --bootstrap-server.',
    );
  if (/[,;\n]/.test(name))
    throw illegal('The name of an initial user cannot contain a comma, semicolon or newline');
  for (const change of passwords) {
    const { iterations, salt, saltedPassword } = await saltedOf(change);
    const line = firstUserText({ mechanism: change.key, name, iterations, salt, password: saltedPassword });
    try {
      parseFirstUsers(line);
    } catch (error) {
      throw illegal((error as Error).message);
    }
    appendFileSync(path, `${line}\n`);
  }
}
