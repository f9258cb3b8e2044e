import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { clustersFromFile } from "../../src/cli/console-clusters.ts";
import { type ConsoleServer, serveConsoleForClusters } from "../../src/console/server/serve.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { Holdfast } from "../../src/index.ts";
import { Stage } from "./browser.ts";
import { Clicks } from "./clicks.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";
import { pageErrors } from "./pages.ts";

// Tests a console that shows several clusters, one of which requires a login.

let stage: Stage;
let staging: Holdfast;
let server: ConsoleServer;

checkPagesAfterEachTest();
before(async () => {
  [stage, staging] = await Promise.all([
    Stage.open({ topics: [{ name: "live", partitions: 1, replicationFactor: 3 }] }),
    Holdfast.start({ brokers: 1, secure: true, topics: ["trial"] }),
  ]);
  await staging.produce("trial", ["tea"]);
  const login = Object.entries(staging.clientSettings?.java ?? {}).map(([name, value]) => [`staging.${name}`, value]);
  const properties = {
    "production.bootstrap.servers": stage.cluster.bootstrapServers,
    "production.read.only": "true",
    "staging.bootstrap.servers": staging.bootstrapServers,
    ...Object.fromEntries(login),
  };
  const folder = await mkdtemp(join(tmpdir(), "holdfast-clusters-"));
  try {
    const file = join(folder, "clusters.properties");
    await writeFile(file, formatProperties(properties));
    server = await serveConsoleForClusters(await clustersFromFile(file), "127.0.0.1", 0);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
after(async () => {
  await server?.close();
  await staging?.stop();
  await stage?.close();
});

test("the cluster selector opens the current page for another cluster", async () => {
  const page = await stage.page("", { server, width: 390 });
  await page.getByRole("heading", { name: "The cluster is healthy" }).waitFor();
  await expect(page.getByLabel("Cluster", { exact: true })).toHaveValue("production");
  await page.getByRole("link", { name: "Topics", exact: true }).click();
  await page.getByRole("link", { name: "live" }).first().waitFor();
  await page.getByText("Read-only").first().waitFor();
  const clicks = await Clicks.on(page);
  await page.getByLabel("Cluster", { exact: true }).selectOption("staging");
  await page.getByRole("link", { name: "trial" }).first().waitFor();
  await clicks.end("Choosing another cluster");
  await expect(page.getByRole("button", { name: "Create a topic" })).toBeEnabled();
  await expect(page.getByText("Read-only")).toHaveCount(0);
  await expect(page).toHaveURL(({ pathname }) => pathname === "/clusters/staging/topics");
  await checkLooks(page, "clusters");
  await page.getByRole("link", { name: "trial" }).first().click();
  await page.waitForURL(/\/clusters\/staging\/topics\?.*trial/);
  await page.reload();
  await page.getByRole("heading", { name: "trial" }).waitFor();
  await page.getByRole("link", { name: "Partitions", exact: true }).click();
  await page.getByRole("button", { name: "Add partitions" }).click();
  await page
    .getByText(`--bootstrap-server ${staging.bootstrapServers} --command-config CLIENT_PROPERTIES_FILE`)
    .waitFor();
  await page.getByText("Replace CLIENT_PROPERTIES_FILE with a file that contains this cluster's lines").waitFor();
  await checkLooks(page, "clusters-command");
  await page.goto(`${new URL(server.url).origin}/clusters/staging/topics?tab=messages&topic=trial`);
  await page.locator(".record .value", { hasText: "tea" }).waitFor();
  await page.getByLabel("Cluster", { exact: true }).selectOption("production");
  await page.waitForURL(/\/clusters\/production\/topics/);
  await page.context().close();
});

test("a misspelt cluster name leads to the list of clusters, and from there to the same page", async () => {
  const page = await stage.page("", { server });
  await page.getByRole("heading", { name: "The cluster is healthy" }).waitFor();
  await page.goto(`${new URL(server.url).origin}/clusters/Production/topics`);
  await expect(page.locator("main")).toContainText("Unknown cluster: Production.");
  await expect(page.getByRole("link")).toHaveText(["production", "staging"]);
  assert.match(pageErrors.splice(0).join("\n"), /^.*status of 404.*$/);
  await checkLooks(page, "unknown-cluster");
  await page.getByRole("link", { name: "production" }).click();
  await page.getByRole("link", { name: "live" }).first().waitFor();
  await page.context().close();
});

test("a read-only cluster rejects changes with an error that names the read.only property", async () => {
  const response = await fetch(`${new URL(server.url).origin}/clusters/production/api/topics/live/delete`, {
    method: "POST",
    headers: {
      "Content-Type": "application/json",
      Authorization: `Bearer ${new URL(server.url).searchParams.get("token")}`,
    },
    body: JSON.stringify({ typed: "live" }),
  });
  assert.equal(response.status, 403);
  assert.match(await response.text(), /without read\.only in its clusters file/);
});
