import assert from "node:assert/strict";
import { afterEach, type TestContext } from "node:test";
import { expect as playwrightExpect } from "playwright/test";
import { HANG_MS, openPages, pageErrors, saveScreenshot } from "./pages.ts";

/** Assertions that wait until they hold, for as long as Playwright waits for an element. */
export const expect = playwrightExpect.configure({ timeout: HANG_MS });

/**
 * Makes each test of the calling file fail if a page threw or logged an error while the test ran.
 * Saves screenshots of the open pages when a test fails.
 */
export function checkPagesAfterEachTest(): void {
  afterEach(async (context) => {
    const test = context as TestContext & { readonly passed: boolean };
    // A round trip delivers the errors that are on their way. It fails if the page is navigating.
    await Promise.allSettled(Array.from(openPages, (page) => page.evaluate("0")));
    if (!test.passed || pageErrors.length > 0) {
      const name = `failed-${test.name.replace(/\W+/g, "-").slice(0, 80)}`;
      for (const [index, page] of [...openPages].entries())
        test.diagnostic(`Screenshot: ${await saveScreenshot(page, `${name}-${index + 1}`).catch(String)}`);
    }
    const errors = pageErrors.splice(0);
    assert.ok(errors.length === 0, `A page had errors:\n${errors.join("\n")}`);
  });
}
