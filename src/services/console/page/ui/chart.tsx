import { useState } from 'preact/hooks';
import { clock, NONE } from '../core/format';

export interface Point {
  readonly atMs: number;
  readonly value: number;
}

/** The next of 1, 2, 5, 10, 20 and so on, in multiples of a power of `base`. */
function ceiling(value: number, base: number): number {
  const unit = base ** Math.floor(Math.log(Math.max(value, 1)) / Math.log(base));
  return (
    unit * [1, 2, 5, 10, 20, 50, 100, 200, 500, base].find((step) => step * unit >= value || step === base)!
  );
}

interface ChartProps {
  title: string;
  /** Oldest first. */
  points: readonly Point[];
  format: (value: number) => string;
  /** Shown until there are two points. */
  placeholder?: string | undefined;
  /** Takes the place of the latest value. */
  current?: string | undefined;
  base?: 1000 | 1024;
  tone?: 'accent' | 'info';
}

/** A line over time, with the latest value, or the one under the pointer. */
export function Chart({
  title,
  points,
  format,
  placeholder = 'Collecting samples…',
  current,
  base = 1000,
  tone = 'accent',
}: ChartProps) {
  const [pointer, setPointer] = useState<number | null>(null);
  const [first, last] = [points[0], points.at(-1)];
  const top = ceiling(Math.max(0, ...points.map(({ value }) => value)), base);
  const x = ({ atMs }: Point): number => (100 * (atMs - first!.atMs)) / Math.max(1, last!.atMs - first!.atMs);
  const line = points
    .map((point) => `${x(point).toFixed(2)},${(100 - (100 * point.value) / top).toFixed(2)}`)
    .join(' ');
  const pointed =
    pointer === null
      ? undefined
      : points.toSorted((a, b) => Math.abs(x(a) - pointer) - Math.abs(x(b) - pointer))[0];
  const shown = pointed ?? last;
  const follow = (event: PointerEvent): void => {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    setPointer((100 * (event.clientX - left)) / width);
  };
  return (
    <figure class={`chart ${tone}`}>
      <figcaption>
        <span>{pointed ? `${title} at ${clock(pointed.atMs)}` : title}</span>
        <strong>{(!pointed && current) || (shown ? format(shown.value) : NONE)}</strong>
      </figcaption>
      {points.length < 2 ? (
        <p class="plot">{placeholder}</p>
      ) : (
        <>
          <div class="plot" onPointerMove={follow} onPointerLeave={() => setPointer(null)}>
            <small>{format(top)}</small>
            <svg
              viewBox="0 0 100 100"
              preserveAspectRatio="none"
              role="img"
              aria-label={`${title} over time`}
            >
              <path class="grid" d="M0 0H100M0 50H100M0 100H100" />
              <polygon points={`0,100 ${line} 100,100`} />
              <polyline points={line} />
              {pointed && <path class="pointer" d={`M${x(pointed)} 0V100`} />}
            </svg>
          </div>
          <div class="axis">
            <small>{clock(first!.atMs)}</small>
            <small>{clock(last!.atMs)}</small>
          </div>
        </>
      )}
    </figure>
  );
}

/** A share from 0 to 1. It only illustrates a number beside it. */
export function Bar({ share }: { share: number }) {
  return (
    <span class="bar">
      <i style={{ width: `${share > 0 ? Math.max(3, Math.min(100, 100 * share)) : 0}%` }} />
    </span>
  );
}
