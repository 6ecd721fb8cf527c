/** One seed of the simulation of finite disks. */
import { compareReplicas } from '../brokers/replicas';
import { createWorld } from '../host';
import type { Roles } from '../operator/plan';
import { runSite } from '../operator/run';
import { Site } from '../operator/site';
import type { SeedReport } from '../seed-program';
import { CLEANER_BACKOFF_MS, EPISODES, Episodes } from './episodes';

async function play(site: Site): Promise<void> {
  const { random } = site.world;
  const episodes = new Episodes(site);
  await episodes.found();
  for (let count = random.between(1, 2); count > 0; count--) {
    const episode = random.pick(EPISODES);
    site.note(`--- ${episode}`);
    site.count(episode);
    await episodes[episode]();
    await episodes.settle();
  }
  await episodes.tables.audit();
  await compareReplicas(
    site.servers.map(({ broker }) => broker!),
    (durationMs) => site.pause(durationMs),
  );
  for (const line of site.lines) {
    if (line.includes('is rebuilt')) site.count('copies');
    if (line.includes('has dropped')) site.count('dropped logs');
  }
}

export function runSpace(seed: number): Promise<SeedReport> {
  const roles: Roles[] = ['broker,controller', 'broker,controller', 'broker,controller', 'broker'];
  const site = new Site(createWorld(seed), {
    layout: { name: 'three voters and a broker', roles, staticVoters: [1, 2, 3] },
    clusterId: null,
    isFounderLate: false,
    isFounderRestored: false,
    snapshotsOften: false,
    episodes: [],
    settings: { 'log.cleaner.backoff.ms': `${CLEANER_BACKOFF_MS}`, 'auto.leader.rebalance.enable': 'false' },
  });
  return runSite(site, () => play(site));
}
