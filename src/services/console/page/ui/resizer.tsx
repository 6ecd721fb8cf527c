interface ResizerProps {
  /** 1 on the right edge of its parent, -1 on the left. */
  direction: 1 | -1;
  widthMin: number;
  /** null after a double click, which restores the default. */
  onResize: (width: number | null) => void;
}

/** A handle that changes the width of its parent. */
export function Resizer({ direction, widthMin, onResize }: ResizerProps) {
  const start = (down: PointerEvent): void => {
    const handle = down.currentTarget as HTMLElement;
    const { width } = handle.parentElement!.getBoundingClientRect();
    down.preventDefault();
    handle.setPointerCapture(down.pointerId);
    handle.onpointermove = ({ clientX }) =>
      onResize(Math.max(widthMin, width + direction * (clientX - down.clientX)));
    handle.onlostpointercapture = () => {
      handle.onpointermove = null;
    };
  };
  return <i class="resizer" aria-hidden="true" onPointerDown={start} onDblClick={() => onResize(null)} />;
}
