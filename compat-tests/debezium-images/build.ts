/** Builds stand-ins for the images of PostgreSQL and Debezium, so that no registry of images is needed. */
import { cpSync } from 'node:fs';
import { dirname } from 'node:path';
import { buildImage } from '../containers/engine';
import { fetchJars, jarFolder } from '../jvm';
import { sourceFolder } from '../suite';

const SUITE = 'debezium-images';

/** Returns the services of a compose file that names them. */
export async function buildStandIns(): Promise<Record<string, { image: string }>> {
  await fetchJars(SUITE);
  const context = dirname(jarFolder(SUITE));
  cpSync(sourceFolder(SUITE), context, { recursive: true });
  const services: Record<string, { image: string }> = {};
  for (const service of ['postgres', 'connect']) {
    const image = `localhost/pyralog-stand-in-${service}`;
    await buildImage(image, context, ['--target', service]);
    services[service] = { image };
  }
  return services;
}
