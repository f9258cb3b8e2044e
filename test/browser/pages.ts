import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { repositoryRoot } from "../support/repository.ts";

/** Limit of each wait. It only has to tell a hang from a busy machine. */
export const HANG_MS = 120_000;

// Keeps track of the pages that this process has opened, and of their errors.

const REQUESTED_FOLDER = process.env.HOLDFAST_SCREENSHOTS || null;
/** The default is not a temporary folder, because the test runner deletes those. */
const SCREENSHOT_FOLDER = REQUESTED_FOLDER ?? join(repositoryRoot(), "dist", "screenshots");

export const openPages = new Set<Page>();
/** Errors that pages have thrown or logged. `checkPagesAfterEachTest` turns them into failures. */
export const pageErrors: string[] = [];

/** Records the errors of a page, except logged errors that match `expected`. */
export function watchPage(page: Page, expected: RegExp): void {
  page.setDefaultTimeout(HANG_MS);
  openPages.add(page);
  page.on("close", () => openPages.delete(page));
  page.on("pageerror", (error) => pageErrors.push(`${page.url()}: ${error}`));
  page.on("console", (message) => {
    if (message.type() === "error" && !expected.test(message.text()))
      pageErrors.push(`${page.url()}: ${message.text()}`);
  });
}

/** Saves a screenshot if HOLDFAST_SCREENSHOTS names a folder. */
export async function shoot(page: Page, name: string): Promise<void> {
  if (REQUESTED_FOLDER !== null) await saveScreenshot(page, name);
}

/** Saves a screenshot, and returns its path. */
export async function saveScreenshot(page: Page, name: string): Promise<string> {
  mkdirSync(SCREENSHOT_FOLDER, { recursive: true });
  const path = join(SCREENSHOT_FOLDER, `${name}.png`);
  await page.screenshot({ path });
  return path;
}
