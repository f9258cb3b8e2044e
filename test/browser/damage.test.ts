import { cpSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { makeTopic, untilInSync } from "../support/cluster.ts";
import { holdfast } from "../support/node-group.ts";
import { FIRST_SEGMENT, flipBitIn, succeeded } from "../support/recovery.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkLooks } from "./operations.ts";

let stage: Stage;

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({ brokers: 1, refreshesQuickly: true });
});
after(() => stage.close());

test("the console shows a bad batch and set-aside data, and names the command that recovers", async () => {
  const { cluster } = stage;
  const run = async (...words: string[]): Promise<string> =>
    succeeded(await holdfast([...words, "--bootstrap-server", cluster.bootstrapServers]));
  await makeTopic(cluster, "orders:1:1");
  for (const value of ["first", "second"]) await run("produce", "orders", value);
  const broker = cluster.broker(1);
  await broker.stop();
  const folder = join(broker.plan.dataDir, "orders-0");
  cpSync(folder, join(broker.plan.dataDir, `invoices-0.${"0".repeat(32)}-stray`), { recursive: true });
  flipBitIn(join(folder, FIRST_SEGMENT), "first");
  await broker.start();
  await untilInSync(cluster, "orders");

  const page = await stage.page("topics?tab=messages&topic=orders&partition=0&from=0");
  await page.getByText(/orders-0 cannot be read at offset 0.*holdfast recover/s).waitFor();
  await page.goto(`${stage.server.url}topics?tab=messages&topic=orders&partition=all`);
  await page.getByText(/orders-0 cannot be read at offset 0.*holdfast recover/s).waitFor();
  await page.goto(`${stage.server.url}overview`);
  await page.getByRole("heading", { name: "Broker 1 has damaged replicas" }).waitFor();
  await page
    .getByRole("region", { name: "Damaged replicas" })
    .getByText(/^offset 0: /)
    .waitFor();
  await checkLooks(page, "damage");

  await run("recover", "--yes");
  await expect(page.getByRole("heading", { name: "The cluster is healthy" })).toBeVisible();
  await expect(page.getByRole("region", { name: "Repairs" }).getByRole("cell")).toHaveText([
    /^\d\d:/,
    "orders-0",
    "1",
    "0",
    "✓ nothing",
    /does not match its CRC/,
    "corrected from its CRC",
  ]);
  await checkLooks(page, "repairs");
  await page.getByRole("link", { name: "retained copies" }).click();
  await page.getByRole("region", { name: "Retained copies" }).getByText("invoices-0", { exact: true }).waitFor();
});
