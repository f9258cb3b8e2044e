import { readFileSync } from "node:fs";
import type { Browser, Page, Request } from "playwright-core";
import { pause } from "../../../src/admin/readiness.ts";
import { saveScreenshot, watchPage } from "../pages.ts";
import type { Control, StepLog, Trouble, View } from "./view.ts";

const PROBE = readFileSync(new URL("probe.js", import.meta.url), "utf8");

export interface TabOptions {
  /** The paths that links may lead to. */
  readonly allowedPaths: RegExp;
  /** Whether the page's timers wait for `settle`. */
  readonly holdsTimers: boolean;
  /** Selectors of the texts that each view has. */
  readonly selectors: readonly string[];
  /** Time for which `settle` waits for the page's requests, in ms. */
  readonly patienceMs: number;
}

/** A browser tab with the probe, which offers the things that a user can do. */
export class Tab {
  readonly page: Page;
  private readonly options: TabOptions;
  private readonly loadingScripts = new Set<Request>();
  private origin = "";
  private log: StepLog = { requests: [], presses: [] };

  private constructor(page: Page, options: TabOptions) {
    this.page = page;
    this.options = options;
    page.on("request", (request) => {
      // The browser does not report the end of a worker's request, if the worker has been terminated.
      const isOfWorker = /worker|\/tab\//.test(request.url());
      if (/^(script|stylesheet)$/.test(request.resourceType()) && !isOfWorker) this.loadingScripts.add(request);
    });
    page.on("requestfinished", (request) => this.loadingScripts.delete(request));
    page.on("requestfailed", (request) => this.loadingScripts.delete(request));
    page.on("domcontentloaded", () => this.loadingScripts.clear());
  }

  static async open(browser: Browser, options: TabOptions): Promise<Tab> {
    const { holdsTimers, allowedPaths } = options;
    const context = await browser.newContext({ reducedMotion: "reduce", acceptDownloads: false });
    const own = JSON.stringify({ holdsTimers, allowedPaths: allowedPaths.source });
    await context.addInitScript(`if (isSecureContext) { globalThis.walkOptions = ${own}; ${PROBE} }`);
    const page = await context.newPage();
    watchPage(page, /status of 4\d\d|ERR_/);
    return new Tab(page, options);
  }

  /** Prepares the tab for a walk, until `stack` ends. */
  async enter(stack: AsyncDisposableStack, origin: string, width: number): Promise<void> {
    this.origin = origin;
    this.takeLog();
    await this.page.setViewportSize({ width, height: 800 });
    stack.defer(async () => {
      await this.page.evaluate("localStorage.clear(), sessionStorage.clear()");
      await this.page.goto("about:blank");
    });
  }

  /** Saves a screenshot, and returns its path. */
  async shoot(name: string): Promise<string> {
    await this.call("walkProbe.reveal()");
    return saveScreenshot(this.page, name);
  }

  /** Waits until the page has no work left, and returns what it shows. With `polls`, it first refreshes its data. */
  async settle(polls = false): Promise<View> {
    const { patienceMs, selectors, holdsTimers } = this.options;
    const deadline = Date.now() + patienceMs;
    for (let isFirst = true; ; isFirst = false) {
      const result = await this.call<[boolean, View, StepLog]>(`[
        await walkProbe.settle(${patienceMs}, ${polls && isFirst}),
        walkProbe.look(${JSON.stringify(selectors)}),
        walkProbe.takeLog(),
      ]`);
      if (result === null) continue;
      const [isIdle, view, { requests, presses }] = result;
      this.log.requests.push(...requests);
      this.log.presses.push(...presses);
      if (isIdle && this.loadingScripts.size === 0) return view;
      if (Date.now() < deadline) await pause(10);
      else if (holdsTimers) throw new Error(`The page was still busy after ${patienceMs} ms.`);
      else return view;
    }
  }

  /** Returns the requests and presses that `settle` has seen since the last call. */
  takeLog(): StepLog {
    const { log } = this;
    this.log = { requests: [], presses: [] };
    return log;
  }

  /** Clicks a control. Returns false if it is covered or gone. */
  async click({ index }: Control, count: number): Promise<boolean> {
    return (await this.call(`walkProbe.click(${index}, ${count})`)) !== false;
  }

  async fill({ index }: Control, value: string): Promise<void> {
    await this.call(`walkProbe.fill(${index}, ${JSON.stringify(value)})`);
  }

  /** Starts a trouble, or ends it and delivers the delayed responses. */
  async setTrouble(trouble: Trouble | null): Promise<void> {
    await this.call(`walkProbe.setTrouble(${JSON.stringify(trouble)})`);
  }

  /** Loads a path as a new document, or reloads the page. */
  async load(path?: string): Promise<void> {
    await (path === undefined ? this.page.reload() : this.page.goto(this.origin + path));
    await this.page.locator("header.top").waitFor({ state: "attached" });
  }

  /** Shows a path without leaving the document, as a link does. */
  async show(path: string): Promise<void> {
    await this.call(`history.pushState({ ...history.state }, "", ${JSON.stringify(path)})`);
  }

  /** Goes back or forward by up to `by` entries of the history, but stays in the document. */
  async travel(by: number): Promise<void> {
    await this.call(`{
      const { index, key } = navigation.currentEntry;
      const passed = navigation.entries().filter((each) => each.sameDocument && (each.index - index) * ${by} > 0);
      const target = (${by} < 0 ? passed.slice(${by})[0] : passed.slice(0, ${by}).at(-1))?.key ?? key;
      await navigation.traverseTo(target).committed;
    }`);
  }

  /**
   * Runs the body of an async function in the page. Returns null if the page has meanwhile loaded another document. JSON
   * is much cheaper than Playwright's own format.
   */
  private async call<T>(body: string): Promise<T | null> {
    try {
      const script = `(async () => ${body})().then((each) => JSON.stringify(each ?? null))`;
      return JSON.parse(await this.page.evaluate(script));
    } catch (error) {
      if (!String(error).includes("Execution context was destroyed")) throw error;
      await this.page.waitForLoadState();
      return null;
    }
  }
}
