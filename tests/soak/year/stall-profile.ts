/** Samples the broker's call stacks, to show what a long turn of its event loop has done. */
import { Session } from 'node:inspector';

const INTERVAL_US = 2000;
/** Calls with a smaller part of the turn's samples are left out. */
const SHARE_MIN = 0.12;

/** The clock of V8's profiles. */
export const profileTimeUs = (): number => Number(process.hrtime.bigint() / 1000n);

export class StallProfile {
  readonly #session = new Session();

  constructor() {
    this.#session.connect();
    this.#session.post('Profiler.enable');
    this.#session.post('Profiler.setSamplingInterval', { interval: INTERVAL_US });
    this.#session.post('Profiler.start');
  }

  /** Returns the call tree of the period, and discards all samples. */
  take(fromUs: number, toUs: number): string {
    let text = '';
    // A session of the same thread responds synchronously.
    this.#session.post('Profiler.stop', (_error, { profile }) => {
      let atUs = profile.startTime;
      const samples = profile.samples!.filter((_id, index) => {
        atUs += profile.timeDeltas![index]!;
        return atUs >= fromUs && atUs <= toUs;
      });
      const nodes = new Map(profile.nodes.map((node) => [node.id, node]));
      const visit = (id: number): { count: number; text: string } => {
        const { callFrame, children = [] } = nodes.get(id)!;
        const calls = children.map(visit);
        const ownCount = samples.filter((sample) => sample === id).length;
        const count = calls.reduce((sum, call) => sum + call.count, ownCount);
        const shown = calls.flatMap((call) => (call.count > SHARE_MIN * samples.length ? call.text : []));
        const inner = shown.length > 0 ? ` [${shown.join(', ')}]` : '';
        return { count, text: `${callFrame.functionName || '?'} ${count}${inner}` };
      };
      text = visit(profile.nodes[0]!.id).text;
    });
    this.#session.post('Profiler.start');
    return text;
  }
}
