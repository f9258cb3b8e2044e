import assert from "node:assert/strict";
import type { Page } from "playwright-core";

const MAX_CLICKS = 3;

/**
 * Script that counts each mouse or keyboard activation of a link, button, checkbox, radio button,
 * disclosure, drop-down list or file field. Typing in a field does not count.
 */
const COUNTER = `if (!globalThis.countsClicks) {
  globalThis.countsClicks = true;
  const count = (selector) => ({ target }) => {
    if (target.closest(selector) !== null) sessionStorage.clicks = Number(sessionStorage.clicks ?? 0) + 1;
  };
  addEventListener("click", count("a, button, summary, [type=checkbox], [type=radio]"), true);
  addEventListener("change", count("select, [type=file]"), true);
}`;

/** Counts the clicks that an operator needs for each task on a page. */
export class Clicks {
  private readonly page: Page;

  private constructor(page: Page) {
    this.page = page;
  }

  static async on(page: Page): Promise<Clicks> {
    await page.addInitScript(COUNTER);
    await page.evaluate(COUNTER);
    const clicks = new Clicks(page);
    await clicks.begin();
    return clicks;
  }

  /** Begins a task. Earlier clicks do not count. */
  begin(): Promise<void> {
    return this.set(0);
  }

  /** Asserts that the task took at most three clicks, and begins the next task. */
  async end(task: string): Promise<void> {
    const clicks = await this.read();
    assert.ok(clicks >= 1 && clicks <= MAX_CLICKS, `${task} took ${clicks} clicks`);
    await this.begin();
  }

  /**
   * Runs steps that are not part of the task, such as a deliberate mistake, without counting their
   * clicks.
   */
  async detour(steps: () => Promise<unknown>): Promise<void> {
    const before = await this.read();
    await steps();
    await this.set(before);
  }

  private read(): Promise<number> {
    return this.page.evaluate<number>("Number(sessionStorage.clicks ?? 0)");
  }

  private async set(clicks: number): Promise<void> {
    await this.page.evaluate(`sessionStorage.clicks = ${clicks}`);
  }
}
