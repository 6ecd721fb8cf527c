/** Three significant digits, with thousands separators. */
export function figure(value: number): string {
  const rounded = Number(value.toPrecision(3));
  return rounded.toLocaleString('en-US', { maximumFractionDigits: 3 });
}

const asPrinted = (value: number): number => Number(figure(value).replaceAll(',', ''));

/** Divides two figures as they are printed, so that a reader who divides them gets the same result. */
export const printedRatio = (a: number, b: number): number => asPrinted(a) / asPrinted(b);
