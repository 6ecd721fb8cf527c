/** An administrator who sets and removes `log.total.retention.bytes`. `SettingsWatch` tells the ledgers when it applies. */
import { Administrator } from './administrator';
import { during, holdPeerRequests } from './delays';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';

export const SIZE_CAP_KEY = 'log.total.retention.bytes';

/** A cap deletes most records, so it lasts only briefly. What followers have asked for under it often arrives after its end. */
export async function playSizeCap(scene: Scene, nodes: readonly SimulatedNode[]): Promise<void> {
  const administrator = new Administrator(scene, 'capper');
  const { random } = administrator;
  while (scene.phase === 'storm') {
    await administrator.configureBrokers({
      [SIZE_CAP_KEY]: random.pick(['0', '5000', '20000']),
      'log.total.retention.order': random.pick(['age', 'unlimited-last']),
    });
    const ends = random.chance(0.8) ? nodes.map((node) => holdPeerRequests(scene, node, 'shorten-logs')) : [];
    await during(scene, random.between(300, 600));
    await administrator.configureBrokers({ [SIZE_CAP_KEY]: '-1' });
    await during(scene, random.between(400, 800));
    for (const end of ends) end();
    await during(scene, random.exponential(2_000));
  }
}
