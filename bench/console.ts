import { loadavg } from "node:os";
import type { Page } from "playwright-core";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { commitOffsets } from "../src/admin/groups/groups.ts";
import { RecordSender } from "../src/admin/records/record-sender.ts";
import { createTopic } from "../src/admin/topics/topics.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import { Stage, scriptsOf } from "../test/browser/browser.ts";
import { until, untilInSync, withAdmin } from "../test/support/cluster.ts";
import { median } from "../test/support/statistics.ts";
import { longestFrame, longestFreezeIn, watchFrames } from "./console-frames.ts";
import { noteTurnsOf } from "./longest-turns.ts";

const LOADS = 12;
const TOPICS = 1000;
const PARTITIONS_EACH = 5;
const LONG_TOPIC = 5000;
const GROUPS = 1000;
const TAIL_RATE = 21_000;
const TAIL_SECONDS = 6;
const BIG_BYTES = 20 * 1024 * 1024;

/** Measures the console's responsiveness in Chromium, on a real cluster. */
export async function consoleFigures(engine: EngineName): Promise<Record<string, number>> {
  const stage = await Stage.open({ engine });
  try {
    const figures: Record<string, number> = {};
    await withAdmin(stage.cluster, (admin) =>
      createTopic(admin, { name: "busy", partitions: 1, replicationFactor: 3 }, {}, false),
    );
    Object.assign(figures, await liveTail(stage), await bigRecord(stage));
    await createTopicsAndGroups(stage);
    figures["console: 10,000 partitions found and scrolled, longest freeze"] = await longestFreezeIn(
      stage,
      "topics",
      "t-77",
    );
    figures["console: a topic of 5,000 partitions scrolled, longest freeze"] = await longestFreezeIn(
      stage,
      "topics?topic=long",
      null,
    );
    figures["console: 1,000 groups found and scrolled, longest freeze"] = await longestFreezeIn(
      stage,
      "groups",
      "group-77",
    );
    await noteTurnsOf(stage.cluster);
    return figures;
  } finally {
    await stage.close();
  }
}

/**
 * Measures the time to the first content (`first-contentful-paint`) of the console's first page and
 * of a page with a list. Each load starts with an empty browser cache.
 */
export async function paintFigures(engine: EngineName): Promise<Record<string, number>> {
  const stage = await Stage.open({ engine });
  try {
    const figures = await firstPaints(stage);
    await noteTurnsOf(stage.cluster);
    return figures;
  } finally {
    await stage.close();
  }
}

async function firstPaints(stage: Stage): Promise<Record<string, number>> {
  const first: number[] = [];
  const list: number[] = [];
  const ready: number[] = [];
  let bytes = 0;
  for (let load = 0; load < LOADS; load++) {
    const page = await stage.page("");
    first.push(await contentfulPaint(page));
    // When this button appears, the user can send a message.
    await page.locator(".act .go").waitFor();
    ready.push(await page.evaluate<number>("performance.now()"));
    bytes = (await scriptsOf(page)).reduce((sum, each) => sum + each.bytes, 0);
    await page.context().close();
    const topics = await stage.page("topics");
    list.push(await contentfulPaint(topics));
    await topics.context().close();
  }
  process.stderr.write(
    `  first contentful paints, ms: ${first.map(Math.round).join(" ")}; load average ${loadavg()[0].toFixed(1)}\n`,
  );
  return {
    "console: first contentful paint of the Breakdown page": median(first),
    "console: the slowest of them": Math.max(...first),
    "console: first contentful paint of Topics": median(list),
    "console: the Breakdown page is live": median(ready),
    "console: JavaScript of the Breakdown page, gzipped": bytes / 1000,
  };
}

/** Returns the time from the page request to the first contentful paint, in ms. */
function contentfulPaint(page: Page): Promise<number> {
  return page.evaluate<number>(`new Promise((resolve) => {
    new PerformanceObserver((list) => {
      const paint = list.getEntriesByName("first-contentful-paint")[0];
      if (paint !== undefined) resolve(paint.startTime);
    }).observe({ type: "paint", buffered: true });
  })`);
}

async function createTopicsAndGroups(stage: Stage): Promise<void> {
  await withAdmin(stage.cluster, async (admin) => {
    for (let topic = 0; topic < TOPICS; topic++)
      await createTopic(admin, { name: `t-${topic}`, partitions: PARTITIONS_EACH, replicationFactor: 1 }, {}, false);
    await createTopic(admin, { name: "long", partitions: LONG_TOPIC, replicationFactor: 1 }, {}, false);
    for (let group = 0; group < GROUPS; group++)
      await until("the offsets are committed", 30_000, async () => {
        await commitOffsets(admin, `group-${group}`, [{ topic: "busy", partition: 0, before: null, after: 0 }]);
        return true;
      });
  });
}

/**
 * Measures a page that follows a partition live while the partition receives 20,000 records per
 * second.
 */
async function liveTail(stage: Stage): Promise<Record<string, number>> {
  await untilInSync(stage.cluster, "busy");
  const page = await stage.page("topics?tab=messages&topic=busy");
  await page.getByRole("button", { name: "Live tail" }).click();
  const ports = await recordPorts();
  let sent = 0;
  await watchFrames(page);
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "busy", ports, 0);
    await sender.open();
    const record = { key: null, value: new Uint8Array(100).fill(97) };
    const begin = performance.now();
    while (performance.now() - begin < TAIL_SECONDS * 1000) {
      const due = Math.floor(((performance.now() - begin) / 1000) * TAIL_RATE) - sent;
      if (due > 0) await sender.sendTo(0, new Array<typeof record>(due).fill(record));
      sent += Math.max(0, due);
      await page.waitForTimeout(5);
    }
  });
  const longest = await longestFrame(page);
  const countSeen = async (): Promise<number> => {
    const text = (await page.locator(".read-line [role=status]").textContent()) ?? "";
    return Number((/Live: (?:about )?([\d,]+) records/.exec(text)?.[1] ?? "0").replaceAll(",", ""));
  };
  await until("all records are shown or counted as skipped", 20_000, async () => (await countSeen()) >= sent);
  const counted = await countSeen();
  await page.context().close();
  return {
    "console: live tail of 20,000 records/s, longest freeze": longest,
    "console: records/s that went into the tail": sent / TAIL_SECONDS,
    "console: seen or counted as left out, of those sent": (counted / sent) * 100,
  };
}

async function bigRecord(stage: Stage): Promise<Record<string, number>> {
  await withAdmin(stage.cluster, async (admin) => {
    const configs = { "max.message.bytes": String(BIG_BYTES + 1024 * 1024) };
    await createTopic(admin, { name: "big", partitions: 1, replicationFactor: 3 }, configs, false);
    const sender = new RecordSender(admin, "big", await recordPorts(), 0);
    await sender.open();
    await sender.sendTo(0, [{ key: null, value: new Uint8Array(BIG_BYTES).fill(97) }]);
  });
  const page = await stage.page("topics?tab=messages&topic=big");
  await page.locator("[data-offset='0'] button").first().click();
  const begin = performance.now();
  await page.getByRole("button", { name: /^Show all/ }).click();
  await page.getByRole("region", { name: "The value as text" }).waitFor();
  const ms = performance.now() - begin;
  await page.context().close();
  return { "console: a record of 20 MB opens": ms };
}
