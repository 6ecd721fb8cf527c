/** Runs the comparison of `cluster verify`, which must complete and find nothing, also in the internal topics. */
import type { RunningBroker } from '../../../src/broker/broker';
import type { VerifyFinding, VerifyRange, VerifyStep } from '../../../src/telemetry/reports';
import type { LogKey } from '../../../storage';
import { check } from '../violation';
import type { SimulatedNode } from './node';
import type { Scene } from './scene';
import { within } from './within';

const RETRY_MS = 100;

async function firstFinding({ services }: RunningBroker, key: LogKey): Promise<VerifyFinding | null> {
  for (let range: VerifyRange | null = { fromIndex: 1 }; range !== null;) {
    const step: VerifyStep = await new Promise((resolve) => services.verifier.step(key, range!, resolve));
    if (step.findings.length > 0) return step.findings[0]!;
    range = step.rest;
  }
  return null;
}

export async function verifyReplicas(scene: Scene, nodes: readonly SimulatedNode[]): Promise<void> {
  for (const { broker } of nodes) {
    for (const { log, name } of broker!.upkeep.replicas().filter(({ isLeader }) => isLeader)) {
      let finding: VerifyFinding | null = null;
      const verify = async (): Promise<void> => {
        for (;;) {
          finding = await firstFinding(broker!, log.key);
          if (finding === null) return;
          check(finding.kind === 'unavailable', () => `equal-replicas: ${name}: ${finding?.message}`);
          await scene.pause(RETRY_MS);
        }
      };
      await within(scene, verify(), () => `${name} is verified: ${finding?.message}`);
    }
  }
}
