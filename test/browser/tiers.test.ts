import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { StoryBase } from "../../src/console/event.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { bucket } from "../../src/learn/chapters/disks.ts";
import { makeTopic, until, withAdmin } from "../support/cluster.ts";
import { holdfast } from "../support/node-group.ts";
import { succeeded } from "../support/recovery.ts";
import { EAGER_TIERS, LIMIT_MS, TIERED_TOPIC } from "../support/tiered-storage.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";
import { playWithEnter } from "./scenarios.ts";

const store = mkdtempSync(join(tmpdir(), "holdfast-store-"));
let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  const properties = { ...EAGER_TIERS, "rsm.config.dir": store };
  stage = await Stage.open({ brokers: 1, refreshesQuickly: true, properties });
});
after(async () => {
  await stage.close();
  rmSync(store, { recursive: true, force: true, maxRetries: 5 });
});

test("a topic's page and `topic describe` show which offsets are remote and which are local", async () => {
  const { cluster } = stage;
  const topic = await makeTopic(cluster, "archive:1:1", { ...TIERED_TOPIC, "local.retention.bytes": "30000" });
  // Each record gets a segment of its own.
  await withAdmin(cluster, async (admin) => {
    for (let i = 0; i < 4; i++) await produceRecords(admin, topic, ["x".repeat(20_000)], {});
  });
  const page = await stage.visit(`topics?topic=${topic}&tab=partitions`);
  const cells = page.getByRole("region", { name: "Offsets by tier" }).getByRole("cell");
  await expect(cells).toHaveText(["0", "0–1", "2", "3", ""]);
  await checkLooks(page, "tiers");
  await stage.visit("topics");
  await expect(page.locator(`tr[data-topic=${topic}]`)).toContainText(/archive tiered.*local size \d/);
  const text = succeeded(await holdfast(["topic", "describe", topic, "--bootstrap-server", cluster.bootstrapServers]));
  assert.match(text, /only remote +both tiers +only local\n.* 0-1 +2 +3\n/);
});

test("a chapter loses all three disks, and recovers the uploaded orders and the kitchen's position", async () => {
  const page = await stage.visit(`?chapter=${bucket.id}`);
  const expectTiles = (box: string, texts: readonly string[]) =>
    expect(page.locator(`[data-box='${box}'] li`)).toContainText([...texts]);
  await page.getByRole("heading", { name: bucket.title }).waitFor();
  await playWithEnter(page, bucket.steps.slice(0, 3));
  await expectTiles("Disk 2", ["0 Soup", "1 Rice", "2 Pie", "3 Jam"]);
  await expectTiles("Remote store", ["Soup uploaded, cooked", "Rice uploaded", "Pie not uploaded", "Jam not uploaded"]);
  await playWithEnter(page, bucket.steps.slice(3, 5));
  await expectTiles("Disk 2", ["Soup in the store", "Rice in the store", "Pie lost", "Jam lost"]);
  await expectTiles("Remote store", ["Soup uploaded", "Rice uploaded", "Pie never uploaded", "Jam never uploaded"]);
  await expect(page.locator(".clock")).toContainText("2 lost");
  await expect(page.locator(".arrow")).toHaveText("reads back");
  await checkLooks(page, "recovered");
  await playWithEnter(page, bucket.steps.slice(5));
  await expectTiles("Remote store", ["Rice uploaded, cooked"]);

  await page.getByRole("button", { name: "Back to the story" }).click();
  await until("the chapter's cluster is deleted", LIMIT_MS, async () => {
    const base = (await (await fetch(`${stage.server.url}api/story`)).json()) as StoryBase;
    return base.scratch === "none";
  });
  assert.equal(stage.cluster.broker(1).state, "running");
});
