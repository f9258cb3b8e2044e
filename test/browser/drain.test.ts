import { randomBytes } from "node:crypto";
import { after, before, test } from "node:test";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { withAdmin } from "../support/cluster.ts";
import { holdfast } from "../support/node-group.ts";
import { succeeded } from "../support/recovery.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ brokers: 4, refreshesQuickly: true });
});
after(() => stage.close());

test("every page shows a drain as progress, and a broker that fails meanwhile as a problem", async () => {
  const { cluster } = stage;
  await withAdmin(cluster, async (admin) => {
    await createTopic(admin, { name: "orders", partitions: null, replicationFactor: null }, {}, false, [[1, 3, 4]]);
    for (let i = 0; i < 8; i++) await produceRecords(admin, "orders", [randomBytes(250_000).toString("hex")], {});
  });
  const drain = ["broker", "drain", "4", "--throttle", "1KB", "--no-wait"];
  succeeded(await holdfast([...drain, "--bootstrap-server", cluster.bootstrapServers]));
  const progress = /Draining broker 4: 1 partition and [\d.]+ MB left\./;

  const page = await stage.visit("overview");
  await expect(page.getByRole("region", { name: "In progress" })).toContainText(progress);
  await expect(page.locator("h1")).toHaveText("The cluster is healthy");
  await expect(page.getByRole("region", { name: "Brokers" }).getByRole("row").last()).toContainText("4 cordoned");
  await expect(page.getByRole("region", { name: "Brokers" }).locator(".glyph > [fill='var(--b1)']")).toHaveCount(1);
  await checkLooks(page, "drain");

  await page.getByRole("region", { name: "Moves" }).getByRole("link", { name: "orders-0" }).press("Enter");
  await expect(page.locator("[data-partition='0']")).toContainText(/4 → 2 [\d.]+ MB left/);
  await expect(page.locator(".topic-summary")).toContainText(/Replicas\s*3/);
  await expect(page.locator("main .warn")).toHaveCount(0);
  await stage.visit("topics");
  await expect(page.locator("[data-topic=orders]")).toContainText("✓ all, 1 moving");
  await stage.visit("brokers");
  await expect(page.locator(".lede")).toHaveText(progress);
  await expect(page.locator("[data-broker='4'] .badge")).toHaveText("cordoned");
  await expect(page.locator("[data-broker='2']")).toContainText(/arriving\s*1/);
  await expect(page.locator("main")).not.toContainText("not in sync");

  await cluster.broker(3).kill();
  await stage.visit("topics");
  await expect(page.locator("[data-topic=orders]")).toContainText("! 1 under-replicated");
  await stage.visit("events?q=orders-0");
  await expect(page.locator("tr[data-kind=move]")).toHaveText([/started: 4 → 2/]);
  await expect(page.locator("tr[data-kind=isr]", { hasText: "broker 3 was fenced" })).toHaveCount(1);
});
