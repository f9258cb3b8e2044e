import type { Page } from "playwright-core";
import type { Stage } from "../test/browser/browser.ts";

// Measures how long a console page is unresponsive.

/** Starts recording the time between the page's frames. */
export async function watchFrames(page: Page): Promise<void> {
  await page.evaluate(`{
    let last = performance.now();
    globalThis.longestFrame = 0;
    globalThis.frameCount = 0;
    const onFrame = (now) => {
      globalThis.frameCount++;
      globalThis.longestFrame = Math.max(globalThis.longestFrame, now - last);
      last = now;
      requestAnimationFrame(onFrame);
    };
    requestAnimationFrame(onFrame);
  }`);
}

/** Returns the longest time between two frames since `watchFrames`, in ms. */
export function longestFrame(page: Page): Promise<number> {
  return page.evaluate<number>("globalThis.longestFrame");
}

/** Returns the frames per second that a page draws during `work`. Call this once per page. */
export async function framesPerSecond(page: Page, work: () => Promise<void>): Promise<number> {
  await watchFrames(page);
  const start = await page.evaluate<number>("globalThis.frameCount = 0, performance.now()");
  await work();
  return page.evaluate<number>(`globalThis.frameCount * 1000 / (performance.now() - ${start})`);
}

/**
 * Returns the duration of the longest task since the page began to load, in ms. Returns 0 if all
 * tasks took less than 50 ms, because browsers do not report those.
 */
export function longestTask(page: Page): Promise<number> {
  return page.evaluate<number>(`{
    const observer = new PerformanceObserver(() => {});
    observer.observe({ type: "longtask", buffered: true });
    Math.max(0, ...observer.takeRecords().map((each) => each.duration));
  }`);
}

/**
 * Waits until an element contains `text`, and returns the time since the page began to load, in ms.
 * Checks on every frame, because Playwright's locators may poll only twice per second.
 */
export function shownAt(page: Page, selector: string, text: string): Promise<number> {
  return page.evaluate<number>(`new Promise((resolve, reject) => {
    const [selector, text] = ${JSON.stringify([selector, text])};
    setTimeout(() => reject(new Error(text + " is not shown after 30 s")), 30_000);
    const check = () => {
      const isShown = [...document.querySelectorAll(selector)].some((each) => each.textContent.includes(text));
      if (isShown) resolve(performance.now());
      else requestAnimationFrame(check);
    };
    check();
  })`);
}

/** Returns the longest time between two frames while a list is searched and scrolled, in ms. */
export async function longestFreezeIn(stage: Stage, path: string, find: string | null): Promise<number> {
  const page = await stage.page(path);
  await page.locator("section[aria-label] tbody tr").first().waitFor();
  const longest = await searchAndScroll(page, find);
  await page.context().close();
  return longest;
}

/** Searches and scrolls the list on a page. Returns the longest time between two frames, in ms. */
export async function searchAndScroll(page: Page, find: string | null): Promise<number> {
  await watchFrames(page);
  if (find !== null) {
    await page.getByRole("searchbox").pressSequentially(find, { delay: 60 });
    await page.getByRole("link", { name: find, exact: true }).waitFor();
    await page.getByRole("searchbox").fill("");
  }
  await scroll(page, "section.tall");
  // This is long enough for two refreshes of the page's data.
  await page.waitForTimeout(8000);
  return longestFrame(page);
}

/** Scrolls an element down with the mouse wheel. */
export async function scroll(page: Page, selector: string): Promise<void> {
  await page.locator(selector).first().hover();
  for (let turn = 0; turn < 40; turn++) await page.mouse.wheel(0, 2000);
}
