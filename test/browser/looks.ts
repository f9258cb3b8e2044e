import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { sample } from "../support/variants.ts";
import { axe } from "./browser.ts";
import { shoot } from "./pages.ts";

// Checks the course's pages at several sizes and in both themes.

export interface Look {
  readonly width: number;
  readonly height: number;
  readonly colorScheme: "dark" | "light";
}

let turn = 0;

/**
 * Asserts that axe finds no problems, and that the page fits its window and passes `checkLayout`.
 * Unless all variants run, axe checks only one of `looks`, a different one each time, and the layout
 * is checked once for each width.
 */
export async function checkEachLook(
  page: Page,
  name: string,
  looks: readonly Look[],
  checkLayout?: (label: string) => Promise<void>,
): Promise<void> {
  const first = turn++ % looks.length;
  const withAxe = sample([...looks.slice(first), ...looks.slice(0, first)]);
  const widths = new Set(withAxe.map(({ width }) => width));
  for (const look of looks) {
    const { width, height, colorScheme } = look;
    if (!withAxe.includes(look) && widths.has(width)) continue;
    widths.add(width);
    const label = `${name}-${colorScheme}-${width}`;
    await page.setViewportSize({ width, height });
    if (withAxe.includes(look)) await page.emulateMedia({ colorScheme });
    await page.evaluate("scrollTo(0, 0)");
    if (withAxe.includes(look)) assert.equal(await axe(page), "", label);
    else await page.evaluate(MOVED);
    await checkLayout?.(label);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, `${label} is too wide`);
    await shoot(page, label);
  }
}

/** Script that waits until all elements have moved to their places. */
export const MOVED =
  "Promise.allSettled(document.getAnimations().filter((each) => each instanceof CSSTransition).map((each) => each.finished))";
