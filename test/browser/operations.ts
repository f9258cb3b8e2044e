import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Locator, Page } from "playwright-core";
import { formatShellCommand } from "../../src/console/command-line.ts";
import { repositoryRoot } from "../support/repository.ts";
import { sample } from "../support/variants.ts";
import { axe, navigate, type Stage } from "./browser.ts";
import { shoot } from "./pages.ts";

// Helpers for testing the operator pages.

/** A phone in the dark theme, and a wide screen in the light theme. */
const LOOKS = [
  { colorScheme: "dark", width: 390 },
  { colorScheme: "light", width: 1280 },
] as const;

/**
 * Asserts that a page passes axe's checks and fits the window's width, on a phone and, with all
 * variants, on a wide screen. `shot` names the screenshots for `shoot`. Restores the window's size afterwards.
 */
export async function checkLooks(page: Page, shot?: string): Promise<void> {
  const size = page.viewportSize();
  for (const { colorScheme, width } of sample(LOOKS)) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    const look = `${page.url()}, ${colorScheme}, ${width} pixels`;
    assert.equal(await axe(page), "", look);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, `${look}: too wide`);
    if (shot !== undefined) await shoot(page, `${shot}-${width}`);
  }
  if (size !== null) await page.setViewportSize(size);
}

/** Opens each path in the same window, and checks each with `checkLooks`. */
export async function sweep(stage: Stage, paths: readonly string[], server = stage.server): Promise<void> {
  const isShared = server === stage.server;
  const page = await (isShared ? stage.visit(paths[0]) : stage.page(paths[0], { server }));
  for (const path of paths) {
    if (path !== paths[0]) await navigate(page, path);
    await page.locator("h1").waitFor();
    await page.locator(".loading").first().waitFor({ state: "detached" });
    await checkLooks(page);
  }
  if (!isShared) await page.context().close();
}

/** Opens a tab of a topic's page. */
export function openTopicTab(page: Page, name: string): Promise<void> {
  return page.getByRole("navigation", { name: "Topic", exact: true }).getByRole("link", { name }).click();
}

/** Runs the command shown in `form` against the stage's cluster, using a shell. */
export async function runShownCommand(stage: Stage, form: Locator, cwd = repositoryRoot()): Promise<void> {
  const shown = (await form.locator(".copy code").textContent()) ?? "";
  const line = shown.replaceAll("npx --no-install holdfast", "holdfast");
  const program = formatShellCommand([process.execPath, join(repositoryRoot(), "bin", "holdfast.js")]);
  const env = { ...process.env, KAFKA_BROKERS: stage.cluster.bootstrapServers };
  await promisify(execFile)("sh", ["-c", `holdfast() { ${program} "$@"; }; ${line}`], { cwd, env });
}
