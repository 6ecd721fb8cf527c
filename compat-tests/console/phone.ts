/** Checks of the console at the width of a small phone. */
import assert from 'node:assert/strict';
import type { Tab } from './browser';

export const PHONE_WIDTH = 360;

/** Headings and links in a table or in code scroll with their content. */
const CONTROLS = ':is(button, input, select, textarea, .tabs a):not(th *, .code *):visible';

/** The controls that run past an edge of the window, or of an element that clips them. */
export function cutControls(tab: Tab): Promise<string[]> {
  return tab.page.locator(CONTROLS).evaluateAll((controls) =>
    controls.flatMap((control) => {
      const { left, right } = control.getBoundingClientRect();
      const window = control.ownerDocument.defaultView;
      let [from, to] = [0, window.innerWidth];
      for (
        let parent = control.parentElement;
        parent && !parent.matches('dialog');
        parent = parent.parentElement
      ) {
        if (window.getComputedStyle(parent).overflowX === 'visible') continue;
        const box = parent.getBoundingClientRect();
        [from, to] = [Math.max(from, box.left), Math.min(to, box.right)];
      }
      const name = control.ariaLabel || control.textContent || control.getAttribute('name');
      return left < from - 1 || right > to + 1
        ? `${name} is at ${left} to ${right}, outside ${from} to ${to}`
        : [];
    }),
  );
}

/** Fails if a control is cut, or if one of the selected elements is too narrow to use. */
export async function fitsPhone(tab: Tab, selector: string, widthMin: number): Promise<void> {
  await tab.page.setViewportSize({ width: PHONE_WIDTH, height: 700 });
  await tab.page.locator(selector).first().waitFor();
  assert.deepEqual(await cutControls(tab), []);
  for (const element of await tab.page.locator(selector).all()) {
    const { width } = (await element.boundingBox())!;
    assert.ok(width >= widthMin, `${element} is ${width} wide`);
  }
}
