import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import type { Browser, Page } from "playwright-core";
import { movesUpTo } from "../../src/learn/chapters/chapter.ts";
import { CHAPTERS } from "../../src/learn/chapters/chapters.ts";
import { late } from "../../src/learn/chapters/machines.ts";
import { readLink } from "../../src/learn/tab/link.ts";
import { TabWorld } from "../../src/learn/tab/tab-world.ts";
import { ChapterPlayer, SIMULATED_CHAPTERS } from "../support/chapter-player.ts";
import { withRegistryAccess } from "../support/registry-access.ts";
import { repositoryRoot } from "../support/repository.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";
import { axe, launch } from "./browser.ts";
import { launchFirefox, noFirefox } from "./firefox.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { pageErrors, shoot, watchPage } from "./pages.ts";

// Tests the site as visitors open it: as static files, in a subfolder of a simple file server.

const BELOW = "/some/where/";
/** Time limit for a replay, in ms. Replays are limited by the processor, which may be busy. */
const REPLAY_TIMEOUT_MS = 300_000;
const TYPES: Record<string, string> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
  ".woff2": "font/woff2",
};

const repository = repositoryRoot();
/** The search's text arrives only after this, as on a slow connection. */
let typing: Promise<void> | undefined;
let folder: string;
let server: Server;
let browser: Browser;
let site: string;

checkPagesAfterEachTest();
before(async () => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-site-"));
  const made = spawnSync(process.execPath, ["scripts/run.mjs", "site", "--into", folder], {
    cwd: repository,
    env: { ...withRegistryAccess(), HOLDFAST_REPOSITORY: "https://builder:secret@example.com/you/holdfast.git" },
  });
  assert.equal(made.status, 0, String(made.stderr));
  server = createServer(async (request, response) => {
    const path = decodeURIComponent(new URL(request.url ?? "", "http://host").pathname);
    if (path.endsWith("/sections.json")) await typing;
    const file = join(folder, path.slice(BELOW.length), path.endsWith("/") ? "index.html" : "");
    if (!path.startsWith(BELOW) || !existsSync(file) || !statSync(file).isFile()) {
      response.writeHead(404).end("File not found.\n");
      return;
    }
    response.writeHead(200, { "Content-Type": TYPES[extname(file)] ?? "application/octet-stream" });
    response.end(request.method === "HEAD" ? undefined : readFileSync(file));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  site = `http://127.0.0.1:${(server.address() as AddressInfo).port}${BELOW}`;
  browser = await launch();
});

after(async () => {
  await browser?.close();
  server?.closeAllConnections();
  server?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function openPage(options: { width?: number; height?: number; theme?: "dark" | "light" } = {}): Promise<Page> {
  const context = await browser.newContext({
    viewport: { width: options.width ?? 1280, height: options.height ?? 800 },
    colorScheme: options.theme ?? "dark",
    reducedMotion: "reduce",
  });
  const page = await context.newPage();
  watchPage(page, /ERR_|status of (404|409)/);
  context.on("request", (request) => {
    if (!request.url().startsWith(new URL(site).origin)) pageErrors.push(`requested ${request.url()}`);
  });
  return page;
}

const scene = (page: Page, name: string) => page.waitForSelector(`[data-scene='${name}']`);
const next = (page: Page) => page.locator(".act .go");

/** Asserts that axe finds no problems and that the page fits its window. */
async function checkLook(page: Page, name: string, width: number, colorScheme: "dark" | "light"): Promise<void> {
  await page.setViewportSize({ width, height: 800 });
  await page.emulateMedia({ colorScheme });
  assert.equal(await axe(page), "", name);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, name);
  await shoot(page, `site-${name}-${colorScheme}-${width}`);
}

/** Plays the story with the keyboard only. Returns the link in its receipt. */
async function playStory(): Promise<string> {
  const page = await openPage();
  await page.goto(site);
  await page.getByLabel("Your message").focus();
  for (const name of ["write", "break", "read", "kept"]) {
    await scene(page, name);
    // stage.long.test.ts checks every scene. The site adds only the time controls.
    if (name === "break") await checkLook(page, name, 390, "light");
    if (name === "kept") await checkLook(page, name, 1280, "dark");
    await page.keyboard.press("Enter");
  }
  await scene(page, "end");
  await page.locator("summary", { hasText: "Your receipt" }).press("Enter");
  for (const text of [/Dear future me/, /which was the leader/, /bytes equal 14 of 14/])
    await expect(page.locator(".slip")).toHaveText(text);
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.getByRole("button", { name: "Copy as text" }).click();
  await page.getByRole("button", { name: "Copied" }).waitFor();
  const receipt = await page.evaluate<string>("navigator.clipboard.readText()");
  await page.context().close();
  return /^Survived: it was replicated before it was acknowledged\.\n\n.*:\n(http\S+)$/m.exec(receipt)?.[1] ?? receipt;
}

/** Link to a run of the story, shared by all tests that need one. */
let link: Promise<string> | undefined;
function linkOfRun(): Promise<string> {
  link ??= playStory();
  return link;
}

test("playing the story on simulated brokers produces a receipt with a short link", async () => {
  const link = await linkOfRun();
  assert.ok(link.startsWith(`${site}#`) && link.length - site.length < 175, link);
});

test("the docs and the course link to each other, and the docs' search works with the keyboard", async () => {
  const page = await openPage();
  await page.goto(site);
  const source = page.getByRole("banner").getByRole("link", { name: "Source" });
  await expect(source).toHaveAttribute("href", "https://example.com/you/holdfast");
  await page.setViewportSize({ width: 390, height: 800 });
  await scene(page, "write");
  for (const name of ["Docs", "Source", "test an application"])
    await expect(page.getByRole("link", { name })).toBeInViewport({ ratio: 0.99 });
  await page.getByRole("link", { name: "Docs" }).click();
  await page.getByRole("heading", { name: "Test an application" }).waitFor();
  await expect(source).toHaveAttribute("href", "https://example.com/you/holdfast");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.locator(".code", { hasText: "git clone" }).first().getByRole("button", { name: "Copy" }).press("Enter");
  await page.getByRole("button", { name: "Copied" }).waitFor();
  const copied = await page.evaluate<string>("navigator.clipboard.readText()");
  assert.match(copied, /^git clone https:\/\/example.com\/you\/holdfast .*\nnpm /);
  await checkLook(page, "docs", 390, "light");
  await checkLook(page, "docs", 1280, "dark");
  await page.keyboard.press("/");
  typing = page.keyboard.type("replace bitnami in compose");
  await typing;
  await page.getByRole("link", { name: /^Docker and containers › Replace the Kafka image/ }).waitFor();
  await checkLook(page, "docs-search", 1280, "light");
  await page.keyboard.press("Enter");
  await page.waitForURL(`${site}docs/guide/containers.html#replace-the-kafka-image-in-a-compose-file`);
  await checkLook(page, "docs-guide", 390, "dark");
  const cutTables =
    "[...document.querySelectorAll('.table')].filter((each) => each.scrollWidth > each.clientWidth).length";
  assert.equal(await page.evaluate(cutTables), 0);
  await page.locator("#outline details:not([open]) summary").press("Enter");
  await page.locator("#outline").getByRole("link", { name: "Pitfalls" }).press("Enter");
  await expect(page.locator("#pitfalls")).toBeInViewport();
  await page.getByRole("link", { name: "Next page" }).press("Enter");
  await page.waitForURL(`${site}docs/guide/faq.html`);
  await page.getByRole("button", { name: "Contents" }).press("Enter");
  await expect(page.locator("#contents [aria-current]")).toBeInViewport();
  await expect(page.locator("#contents").getByText("Runbook")).toBeHidden();
  await page.keyboard.press("Escape");
  await page.keyboard.press("Control+k");
  await page.keyboard.type("DLQ");
  await expect(page.locator(".results a").first()).toContainText("Resend dead letters");
  await page.keyboard.press("Escape");
  await page.getByRole("link", { name: "Course" }).click();
  await page.getByLabel("Your message").waitFor();
  await page.context().close();
});

test("the manual's front page leads to lessons that play on the site", async () => {
  const page = await openPage();
  await page.goto(`${site}docs/`);
  await page.getByRole("link", { name: "Play the lessons" }).press("Enter");
  await page.waitForURL((url) => url.href.startsWith(site) && !url.pathname.includes("/docs/"));
  await scene(page, "write");
  await page.goto(`${site}docs/overview.html`);
  const shown = "http://127.0.0.1:9080/learn";
  await expect(page.getByRole("link", { name: shown })).toHaveAttribute("href", shown);
  await page.context().close();
});

test("the manual's links to the course play it on the site", async () => {
  const page = await openPage();
  for (const [name, part] of [
    ["Play the story", "[data-scene=write]"],
    ["Acknowledged too early", "[data-chapter=early]"],
    ["See it", "[data-way=see]"],
  ]) {
    await page.goto(`${site}docs/guide/lessons.html`);
    await page.getByRole("main").getByRole("link", { name, exact: true }).first().click();
    await page.locator(part).waitFor();
  }
  await page.context().close();
});

test("the search answers nine in ten of the collected questions in its first three results", async () => {
  const { createSearch } = await import(pathToFileURL(join(folder, "docs", "ranking.js")).href);
  const search: (query: string, limit: number) => { address: string }[] = await createSearch(
    JSON.parse(readFileSync(join(folder, "docs", "sections.json"), "utf8")),
  );
  const lines = readFileSync(join(repository, "test", "browser", "questions.txt"), "utf8").match(/^[^#\n].*/gm) ?? [];
  const missed = lines.filter((line) => {
    const [question, answer] = line.split(" | ");
    return !search(question, 3).some(({ address }) => new RegExp(answer).test(address));
  });
  assert.ok(lines.length >= 40 && missed.length <= lines.length / 10, missed.join("\n"));
  for (const query of ["", "the", "\\ ( [ *", "日本語"]) assert.deepEqual(search(query, 3), [], query);
});

test("the source's address is that of the clone's origin on the web", async (t) => {
  const { repositoryAddress } = await import(pathToFileURL(join(repository, "scripts", "repository-address.mjs")).href);
  const clone = mkdtempSync(join(tmpdir(), "holdfast-origin-"));
  t.after(() => rmSync(clone, { recursive: true }));
  spawnSync("git", ["init", clone]);
  for (const [origin, address] of [
    ["git@example.com:you/holdfast.git", "https://example.com/you/holdfast"],
    ["ssh://git@example.com:2222/you/holdfast", "https://example.com/you/holdfast"],
    ["../holdfast.git", null],
  ] as const) {
    spawnSync("git", ["config", "--file", join(clone, ".git", "config"), "remote.origin.url", origin]);
    assert.equal(repositoryAddress(clone, ""), address);
  }
  assert.throws(() => repositoryAddress(clone, "you/holdfast"), /HOLDFAST_REPOSITORY is "you\/holdfast", but must be/);
});

test("every link and image in the docs leads to a file of the site, and to its anchor", () => {
  const pages = readdirSync(join(folder, "docs"), { recursive: true, encoding: "utf8" }).filter((path) =>
    path.endsWith(".html"),
  );
  const broken = pages.flatMap((path) => {
    const own = pathToFileURL(join(folder, "docs", path));
    const targets = [...readFileSync(own, "utf8").matchAll(/<(?:a|img|link|script) [^>]*?(?:href|src)="([^"]*)"/g)];
    return targets
      .map(([, target]) => new URL(target, own))
      .filter((url) => url.protocol === "file:")
      .filter(
        (url) =>
          // A hash that begins with a slash is a route of the course.
          !existsSync(url) ||
          (/^#[^/]/.test(url.hash) && !readFileSync(url, "utf8").includes(` id="${url.hash.slice(1)}"`)),
      )
      .map((url) => `${path}: ${url}`);
  });
  assert.ok(pages.length > 100);
  assert.deepEqual(broken, []);
});

test("a link to a run replays the run exactly, both in a new browser session and in Node", async () => {
  const link = await linkOfRun();
  const other = await openPage();
  await other.goto(link);
  await other.locator("[data-compared=equal]").waitFor();
  await scene(other, "end");
  await expect(other.locator(".slip")).toHaveText(/Dear future me/);
  await other.context().close();

  const { seed, script, us, hash } = readLink(new URL(link).hash.slice(1));
  const world = new TabWorld(seed, script, () => new Promise((resolve) => setImmediate(resolve)));
  await world.runTo(us);
  assert.equal(world.hash, hash);
});

/** Plays the chapters in Node, one after the other on the same cluster. */
async function playCourse(): ReturnType<ChapterPlayer["linkTo"]> {
  const player = new ChapterPlayer(1);
  for (const chapter of sample(SIMULATED_CHAPTERS, 3)) {
    const run = await player.begin(chapter);
    for (const move of movesUpTo(chapter)) await player.take(run, move);
  }
  return player.linkTo(null);
}

/**
 * Link to a single run of the chapters, with the hash that Node computed for the run. The hash
 * covers every event, so one replay checks as much as a separate link per chapter would, but loads
 * the brokers' code only once.
 */
let courseLink: ReturnType<ChapterPlayer["linkTo"]> | undefined;
function linkOfCourse(): NonNullable<typeof courseLink> {
  courseLink ??= playCourse();
  return courseLink;
}

test("chapters run identically in Chromium and Node", async () => {
  const { text, hash } = await linkOfCourse();
  const page = await openPage();
  await page.goto(`${site}#${text}`);
  const compared = page.locator("[data-compared]", { hasText: hash });
  await compared.waitFor({ timeout: REPLAY_TIMEOUT_MS });
  await expect(compared).toHaveAttribute("data-compared", "equal");
  await page.context().close();
});

test("a link to a chapter's run replays identically on a slow CPU", { skip: unlessAllVariants }, async () => {
  const player = new ChapterPlayer(2);
  const run = await player.begin(late);
  for (const move of movesUpTo(late)) {
    await player.take(run, move);
    await player.settle(late);
  }
  const { text, hash } = await player.linkTo(late);
  const page = await openPage();
  const session = await page.context().newCDPSession(page);
  await session.send("Emulation.setCPUThrottlingRate", { rate: 4 });
  await page.goto(`${site}#${text}`);
  await page.locator("[data-compared=equal]", { hasText: hash }).waitFor({ timeout: REPLAY_TIMEOUT_MS });
  await page.getByText(late.end).waitFor();
  await page.context().close();
});

test("a run replays identically in Firefox and Node", {
  skip: unlessAllVariants || noFirefox,
}, async () => {
  const firefox = await launchFirefox();
  const open = async (address: string) => {
    const page = await firefox.newPage();
    page.setDefaultTimeout(REPLAY_TIMEOUT_MS);
    page.on("pageerror", (error) => pageErrors.push(`Firefox: ${error}`));
    await page.goto(address);
    return page;
  };
  try {
    const page = await open(await linkOfRun());
    await page.locator("[data-compared=equal]").wait();
    const [{ id, title, steps }] = CHAPTERS;
    await page.evaluate(`location.hash = "#/?chapter=${id}"`);
    await page.locator(`h1::-p-text(${title})`).wait();
    for (const { say } of steps) {
      await page.locator(".act .go").click();
      await page.locator(`.said::-p-text(${say.split("}").at(-1)?.trim()})`).wait();
    }
    // Stop this page's brokers, which would compete for CPU time with those of the next page.
    await page.locator(".time-key").click();

    const { text, hash } = await linkOfCourse();
    const course = await open(`${site}#${text}`);
    await course.locator(`[data-compared=equal]::-p-text(${hash})`).wait();
  } finally {
    await firefox.close();
  }
});

test("simulated time can be paused, advanced by one event and rewound, and a run repeated with another broker killed", async () => {
  const page = await openPage();
  await page.goto(site);
  for (const name of ["write", "break"]) {
    await scene(page, name);
    await next(page).click();
  }
  await scene(page, "read");
  await page.getByRole("button", { name: "Stop time" }).click();
  const stopped = page.locator("[data-still=true]");
  const moment = async () => Number(await stopped.getAttribute("data-moment"));
  await stopped.waitFor();
  const before = await moment();
  await next(page).click();
  await page.getByText("Your last action is waiting").waitFor();
  await page.getByRole("button", { name: "Next event" }).click();
  await expect.poll(moment).toBeGreaterThan(before);
  await page.getByRole("button", { name: "Continue" }).click();
  await scene(page, "kept");

  await page.getByLabel("Look back").focus();
  await page.keyboard.press("Home");
  // The first event is either the message being sent or the topic being created. In both cases, no
  // message exists before that event.
  await page.getByRole("button", { name: /Do something else instead|Continue differently from here/ }).click();
  await page.getByText("Time is stopped until you do something").waitFor();
  await scene(page, "write");
  await page.getByLabel("Your message").fill("Something else");
  await page.keyboard.press("Enter");
  await scene(page, "break");

  for (const name of ["break", "read"]) {
    await scene(page, name);
    await next(page).click();
  }
  await scene(page, "kept");
  await page.getByRole("button", { name: "What you did" }).click();
  await page
    .getByRole("dialog")
    .getByRole("button", { name: /^broker \d\?$/ })
    .first()
    .click();
  await scene(page, "unmoved");
  await expect(page.locator("h1")).toHaveText(/Nothing stopped/);
  await page.getByRole("button", { name: "Copy a link to this run" }).click();
  await page.locator(`[data-link^='${site}#${release()}/']`).waitFor();
  await page.context().close();
});

test("a link that cannot be replayed shows an error with the reason", async () => {
  const page = await openPage();
  for (const [text, why] of sample(
    [
      ["0.0.1/1/-//0/00000000", /created with Holdfast 0\.0\.1, which is not available here/],
      ["hello", /damaged: it does not begin with a release/],
      [`${release()}/1/-/0K1`, /damaged: its end is missing/],
      [`${release()}/${"1".repeat(20_000)}`, /too long/],
    ] as const,
    2,
  )) {
    await page.goto("about:blank");
    await page.goto(`${site}#${text}`);
    await page.getByText(why).waitFor();
  }
  await page.getByRole("link", { name: "Start a cluster of your own" }).click();
  await scene(page, "write");
  await page.context().close();
});

test("the site works offline after a first visit that needs at most 1 MB to start the cluster", async () => {
  const page = await openPage();
  const paths = new Set<string>();
  page.on("request", (request) => void paths.add(new URL(request.url()).pathname.slice(BELOW.length) || "index.html"));
  await page.goto(site);
  await next(page).click();
  await scene(page, "break");
  const bytes = [...paths]
    .filter((path) => existsSync(join(folder, path)))
    .map((path) => gzipSync(readFileSync(join(folder, path))).length);
  const sum = bytes.reduce((all, each) => all + each, 0);
  assert.ok(sum <= 1_000_000, `${sum} bytes: ${[...paths].join(", ")}`);

  await page.evaluate("navigator.serviceWorker.ready.then(() => undefined)");
  await page.context().setOffline(true);
  await page.reload();
  await scene(page, "write");
  await next(page).click();
  await scene(page, "break");
  await page.context().close();
});

test("a lesson shows the outcome of killing the leader at each point on a message's path", async () => {
  const page = await openPage({ width: 390, height: 844, theme: "light" });
  await page.goto(`${site}#/learn?way=see`);
  const button = (name: string) => page.locator(".act .go", { hasText: name });
  await button("Play").waitFor();
  await page.locator(".marks [aria-label$='has a copy.']").first().focus();
  await page.keyboard.press("Enter");
  await expect(page.locator(".proof.good")).toHaveText(/broker \d is the first follower with a copy/);
  await button("Next").waitFor();
  await page.keyboard.press("ArrowLeft");
  await expect(page.locator(".proof")).toHaveText(/No follower has a copy yet/);
  // The button also shows “Next” once the slider is at its end.
  for (const key of ["ArrowRight", "End"]) await page.keyboard.press(key);
  await expect(page.locator(".marks :focus")).toHaveAttribute("aria-label", /^Moment 15: /);
  await button("Next").focus();
  for (const name of ["Kill it here", "Try them all", "Cut, and try", "Use acks=1"]) {
    await page.keyboard.press("Enter");
    await button(name).waitFor();
    await page.keyboard.press("Enter");
    await button("Next").waitFor();
  }
  assert.equal(await axe(page), "");
  assert.equal(await page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0);
  await shoot(page, "see-light-390");
  const fates =
    "[...document.querySelectorAll('.marks')].map((bar) => [...bar.children].map((each) => each.dataset.fate))";
  const [whole, cut, alone] = await page.evaluate<string[][]>(fates);
  assert.deepEqual(new Set(whole), new Set(["gone", "unpromised", "kept"]));
  assert.deepEqual(new Set(cut), new Set(["gone"]));
  assert.deepEqual(new Set(alone), new Set(["gone", "lost"]));
  await page.keyboard.press("Enter");
  await page.getByText(/You killed the leader \d+ times.*always with acks=1/).waitFor();
  await page.context().close();
});

test("simulated brokers demonstrate a wrong guess, and return to its chapter", async () => {
  const page = await openPage({ width: 1280, height: 800, theme: "dark" });
  await page.goto(`${site}#/?chapter=slow`);
  for (const name of ["Nobody", "Pause broker", "Watch that happen"]) await page.getByRole("button", { name }).click();
  await page.getByText("What if: shown in another topic").waitFor();
  await next(page).filter({ hasText: "Back to" }).click();
  await page.getByText("Your guess “Nobody” was wrong.").waitFor();
  await page.context().close();
});

test("the cluster chapter runs on the site, and its link leads to this release", async () => {
  const page = await openPage();
  await page.goto(`${site}#/?chapter=cluster&mode=sandbox`);
  await page.getByRole("button", { name: "Kill broker 2" }).click();
  await expect(page.locator("[data-broker='2']")).toContainText("down");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.getByRole("button", { name: "Copy a link to this run" }).click();
  await page.locator(`[data-link^='${site}releases/${release()}/#/']`).waitFor();
  await page.goto(await page.evaluate<string>("navigator.clipboard.readText()"));
  await page.locator("[data-compared=equal]").waitFor();
  await expect(page.locator("[data-broker='2']")).toContainText("down");
  await page.context().close();
});

test("the chapter that needs a remote store says where it runs", async () => {
  const page = await openPage();
  await page.goto(`${site}#/?chapter=bucket`);
  await expect(page.getByRole("alert")).toContainText(/cannot run in this page.*Run holdfast up/);
  await page.getByRole("link", { name: "Get Holdfast" }).click();
  await page.waitForURL(`${site}docs/guide/getting-started.html`);
  await expect(page.locator("h1")).toBeVisible();
  await page.context().close();
});

function release(): string {
  return (JSON.parse(readFileSync(join(repository, "package.json"), "utf8")) as { version: string }).version;
}
