import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Locator } from "playwright-core";
import { shellWords } from "../../src/console/command-line.js";
import { repositoryRoot } from "../support/repository.js";
import { axe, type Stage } from "./browser.js";

// Helpers for the tests of the operators' pages.

/** Checks pages with axe and for their width: dark on a phone, and light on a wide screen. */
export async function sweep(stage: Stage, paths: readonly string[], server = stage.server): Promise<void> {
  for (const theme of ["dark", "light"] as const) {
    for (const path of paths) {
      const page = await stage.page(path, { theme, server, width: theme === "dark" ? 390 : 1280 });
      await page.locator("h1").waitFor();
      await page.locator(".loading").first().waitFor({ state: "detached" });
      assert.equal(await axe(page), "", `${path} ${theme}`);
      assert.equal(await page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, `${path} is too wide`);
      await page.context().close();
    }
  }
}

/** Runs the command that a form shows in a shell, with this stage's cluster. */
export async function runShownCommand(stage: Stage, form: Locator, cwd = repositoryRoot()): Promise<void> {
  const shown = (await form.locator(".copy code").textContent()) ?? "";
  const line = shown.replaceAll("npx holdfast", "holdfast");
  const program = shellWords([process.execPath, join(repositoryRoot(), "bin", "holdfast.js")]);
  const env = { ...process.env, KAFKA_BROKERS: stage.cluster.bootstrapServers };
  await promisify(execFile)("sh", ["-c", `holdfast() { ${program} "$@"; }; ${line}`], { cwd, env });
}
