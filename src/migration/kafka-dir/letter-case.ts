/** In Kafka's layout a folder has the name of its topic, and most volumes of macOS and Windows ignore the case of names. */
import { existsSync } from 'node:fs';
import { mkdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { KafkaDirectoryError } from './errors';

/** @param directory  Exists, and is still without the topics' folders. @throws KafkaDirectoryError */
export async function checkDistinctFolders(directory: string, topics: Iterable<string>): Promise<void> {
  const seen = new Map<string, string>();
  for (const topic of topics) {
    const twin = seen.get(topic.toLowerCase()) ?? topic;
    seen.set(topic.toLowerCase(), topic);
    if (twin === topic) continue;
    const probe = join(directory, `${twin}-0`);
    await mkdir(probe);
    const collides = existsSync(join(directory, `${topic}-0`));
    await rmdir(probe);
    if (collides)
      throw new KafkaDirectoryError(
        `The topics ${twin} and ${topic} would share a folder, because this file system ignores the case of names. Write to a case-sensitive volume, or go without one of them`,
      );
  }
}
