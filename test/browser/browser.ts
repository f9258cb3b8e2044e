import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { gzipSync } from "node:zlib";
import { type Browser, type CDPSession, chromium, type Locator, type Page } from "playwright-core";
import type { LocalCluster, LocalClusterOptions } from "../../src/cluster/local-cluster.ts";
import { type ConsoleServer, serveConsole } from "../../src/console/server/serve.ts";
import { startCluster } from "../support/cluster.ts";
import { watchPage } from "./pages.ts";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/**
 * Chromium features to disable. This list overrides Playwright's, so it includes Playwright's
 * entries.
 */
const DISABLED_FEATURES = [
  // Each new window would otherwise render two hidden pages for its address bar, which takes more
  // CPU time than loading the console.
  "WebUIOmniboxPopup",
  "WebUIOmniboxAimPopup",
  "WebUIOmniboxFullPopup",
  "InitialWebUI",
  "WebUIReloadButton",
  "PreloadTopChromeWebUI",
  "SpareRendererForSitePerProcess",
  // Playwright's list:
  "AimEnabled",
  "AvoidCorsURLLoaderRestartOnRedirect",
  "AvoidUnnecessaryBeforeUnloadCheckSync",
  "DestroyProfileOnBrowserClose",
  "HttpsFirstBalancedModeAutoEnable",
  "HttpsUpgrades",
  "LensOverlay",
  "MediaRouter",
  "NetworkTimeServiceQuerying",
  "OptimizationHints",
  "PaintHolding",
  "PreconnectToSearch",
  "TcpPortRandomizationWin",
  "ThirdPartyStoragePartitioning",
];

/** Script that makes a page refresh its data four times as often. */
const QUICK_REFRESH = `{
  const original = setInterval;
  globalThis.setInterval = (work, ms, ...rest) => original(work, ms >= 2000 ? ms / 4 : ms, ...rest);
}`;

export interface StageOptions extends Partial<LocalClusterOptions> {
  /**
   * Whether pages refresh their data more often, so that tests do not wait seconds for a change.
   */
  readonly refreshesQuickly?: boolean;
}

export interface PageOptions {
  readonly theme?: "dark" | "light";
  readonly width?: number;
  readonly height?: number;
  readonly still?: boolean;
  /** Console to open. Default: the console of this stage. */
  readonly server?: ConsoleServer;
}

/** A test fixture: a cluster of real processes, its console, and a browser. */
export class Stage {
  readonly cluster: LocalCluster;
  readonly server: ConsoleServer;
  readonly browser: Browser;
  private readonly refreshesQuickly: boolean;
  private shared: Page | null = null;

  private constructor(cluster: LocalCluster, server: ConsoleServer, browser: Browser, refreshesQuickly: boolean) {
    this.refreshesQuickly = refreshesQuickly;
    this.cluster = cluster;
    this.server = server;
    this.browser = browser;
  }

  static async open({ refreshesQuickly = false, ...options }: StageOptions = {}): Promise<Stage> {
    const [cluster, browser] = await Promise.all([startCluster(options), launch()]);
    return new Stage(cluster, await serveConsole(cluster, "127.0.0.1", 0), browser, refreshesQuickly);
  }

  async close(): Promise<void> {
    await this.browser.close();
    await this.server.close();
    await this.cluster.stopNow();
  }

  async page(path = "", options: PageOptions = {}): Promise<Page> {
    const context = await this.browser.newContext({
      viewport: { width: options.width ?? 1280, height: options.height ?? 900 },
      colorScheme: options.theme ?? "dark",
      reducedMotion: options.still === false ? "no-preference" : "reduce",
    });
    if (this.refreshesQuickly) await context.addInitScript(QUICK_REFRESH);
    const page = await context.newPage();
    watchPage(page, /status of (409|403)|ERR_/);
    const { url } = options.server ?? this.server;
    if (url.includes("token=")) await page.goto(url);
    await page.goto(`${new URL(url).origin}/${path}`);
    return page;
  }

  /**
   * Shows `path` in a window that the stage's tests share, without loading the console again. This
   * costs a fraction of `page`, but cached responses and routes survive. Do not close the window.
   */
  async visit(path: string, options: Pick<PageOptions, "theme" | "width" | "height"> = {}): Promise<Page> {
    if (this.shared === null) {
      this.shared = await this.page(path, options);
      return this.shared;
    }
    const page = this.shared;
    await page.setViewportSize({ width: options.width ?? 1280, height: options.height ?? 900 });
    await page.emulateMedia({ colorScheme: options.theme ?? "dark" });
    await navigate(page, path);
    return page;
  }

  /** Opens the console's first page, and shows its controls for experiments. */
  async breakdown(options: PageOptions = {}): Promise<Page> {
    const page = await this.page("", options);
    await page.waitForSelector("[data-feed=live]");
    await openLab(page);
    return page;
  }
}

/** Shows another path without loading the console again. The previous page loses its state. */
export async function navigate(page: Page, path: string): Promise<void> {
  const empty = page.getByRole("heading", { name: "No such page" });
  await page.evaluate("history.pushState(null, '', '/empty')");
  await empty.waitFor();
  await page.evaluate(`history.replaceState(null, "", ${JSON.stringify(`/${path}`)})`);
  await empty.waitFor({ state: "detached" });
}

/**
 * Returns a pattern that matches a chapter's sentence as the page shows it. Placeholders in braces,
 * such as `{leader}`, match a broker id.
 */
export function sentencePattern(text: string): RegExp {
  return new RegExp(`^${text.replace(/[.*+?^$()|[\]\\]/g, "\\$&").replace(/\{\w+\}/g, "\\d")}$`);
}

/** Returns the text that explains a chapter's last move. It is the heading, unless a question follows. */
export function moveResult(page: Page, say: string): Locator {
  return page.locator(".said > :first-child", { hasText: sentencePattern(say) });
}

export function launch(): Promise<Browser> {
  const executablePath = process.env.CHROMIUM_PATH ?? "/usr/bin/chromium";
  // Without a GPU, Chromium would emulate one, which is slower than plain software rendering.
  const args = [
    "--no-sandbox",
    "--disable-dev-shm-usage",
    "--disable-gpu",
    `--disable-features=${DISABLED_FEATURES.join()}`,
  ];
  return chromium.launch({ executablePath, args });
}

/** Shows the controls for experiments on the console's first page. */
export async function openLab(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Experiment" }).click();
  await page.locator("[data-panel=lab]").waitFor();
}

/** Opens a tab of the panel "What just happened". */
export async function openTab(page: Page, name: "Steps" | "Evidence" | "Check yourself"): Promise<void> {
  await page.getByRole("button", { name: "What just happened" }).click();
  await page.locator(".tabs label", { hasText: name }).click();
}

/** Sessions in which axe runs. They stay open, so that axe is loaded only once per document. */
const axeSessions = new WeakMap<Page, CDPSession>();

/**
 * Checks a page for accessibility problems with axe. Returns the problems as a string, or "" if
 * there are none.
 */
export async function axe(page: Page): Promise<string> {
  // Run axe in an isolated world, because the page's content security policy blocks injected
  // scripts.
  const session = axeSessions.get(page) ?? (await page.context().newCDPSession(page));
  axeSessions.set(page, session);
  const { frameTree } = await session.send("Page.getFrameTree");
  const { executionContextId: contextId } = await session.send("Page.createIsolatedWorld", {
    frameId: frameTree.frame.id,
    worldName: "axe",
  });
  const known = await session.send("Runtime.evaluate", { expression: "typeof axe", contextId });
  if (known.result.value === "undefined") await session.send("Runtime.evaluate", { expression: AXE, contextId });
  // Wait until colour transitions have ended, because axe would measure intermediate colours.
  await session.send("Runtime.evaluate", { expression: SETTLED, contextId, awaitPromise: true });
  const { result } = await session.send("Runtime.evaluate", {
    expression: `axe.run(document, { resultTypes: ["violations"] }).then(({ violations }) => violations
      .map((each) => each.id + ": " + each.nodes.map((node) => node.target.join(" ")).slice(0, 5).join(", ")).join("\\n"))`,
    contextId,
    awaitPromise: true,
  });
  return String(result.value);
}

/**
 * Script that waits until all colour transitions have ended. A transition starts only once its
 * change is drawn, in one of the next frames. Infinite animations are ignored.
 */
const SETTLED = `(async () => {
  const frame = () => new Promise((drawn) => requestAnimationFrame(drawn));
  for (;;) {
    for (let frames = 0; frames < 3; frames++) await frame();
    const moving = document.getAnimations()
      .filter((each) => each.playState === "running" && each.effect?.getComputedTiming().endTime !== Infinity);
    if (moving.length === 0) return;
    await Promise.allSettled(moving.map((each) => each.finished));
  }
})()`;

export function row(step: number, light = "lit"): string {
  return `[data-row='${step}'][data-light=${light}]`;
}

export function station(number: number, light = "lit"): string {
  return `[data-station='${number}'][data-light=${light}]`;
}

/** Returns the scripts that a page has loaded, with their gzipped sizes. */
export async function scriptsOf(page: Page): Promise<{ path: string; bytes: number }[]> {
  const urls = await page.evaluate<string[]>("performance.getEntriesByType('resource').map((each) => each.name)");
  return Promise.all(
    urls
      .filter((url) => url.endsWith(".js"))
      .map(async (url) => {
        const body = new Uint8Array(await (await fetch(url)).arrayBuffer());
        return { path: new URL(url).pathname, bytes: gzipSync(body).length };
      }),
  );
}

/** Predicts the result of the next read, with the controls for experiments. */
export async function predictRead(page: Page, name: string): Promise<void> {
  await page.getByRole("button", { name: "Predict first" }).click();
  await page.locator("[data-guess=read]").getByRole("button", { name, exact: true }).click();
}

/** Returns the broker lanes on the Breakdown page. */
export function lanes(page: Page): Locator {
  return page.getByRole("region", { name: "Brokers", exact: true });
}
