import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { produceRecords } from "../../src/embedded/records.js";
import { makeTopic, withAdmin } from "../support/cluster.js";
import { holdfast } from "../support/node-group.js";
import { succeeded } from "../support/recovery.js";
import { EAGER_TIERS, TIERED_TOPIC } from "../support/tiered-storage.js";
import { Stage } from "./browser.js";
import { checkPagesAfterEachTest, expect } from "./fixture.js";
import { checkLooks } from "./operations.js";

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
  const page = await stage.visit(`topics?topic=${topic}`);
  const cells = page.getByRole("region", { name: "Offsets by tier" }).getByRole("cell");
  await expect(cells).toHaveText(["0", "0–1", "2", "3", ""]);
  await checkLooks(page, "tiers");
  const text = succeeded(await holdfast(["topic", "describe", topic, "--bootstrap-server", cluster.bootstrapServers]));
  assert.match(text, /only remote +both tiers +only local\n.* 0-1 +2 +3\n/);
});
