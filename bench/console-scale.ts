import type { Page } from "playwright-core";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { RecordSender } from "../src/admin/records/record-sender.ts";
import { topicFigures } from "../src/admin/topics/topic-figures.ts";
import { createTopic } from "../src/admin/topics/topics.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import { formatTimestampInput } from "../src/console/moment.ts";
import { Stage } from "../test/browser/browser.ts";
import { makeTopic, until, withAdmin } from "../test/support/cluster.ts";
import { longestFrame, longestTask, scroll, searchAndScroll, shownAt, watchFrames } from "./console-frames.ts";
import { noteTurnsOf } from "./longest-turns.ts";

const TOPICS = 10_000;
const CONCURRENT_CREATIONS = 50;
const MESSAGES = 1_000_000;
const PARTITIONS = 4;
const BATCH_RECORDS = 1000;
/** Time between the timestamps of two consecutive messages, in ms. */
const SPACING_MS = 60;
/** Number of messages that the search finds. They are spread evenly over the topic. */
const MATCHES = 500;
const SEARCH_TIMEOUT_MS = 300_000;

/** Measures the console in Chromium on a cluster with 10,000 topics and 1,000,000 messages. */
export async function scaleFigures(engine: EngineName): Promise<Record<string, number>> {
  const stage = await Stage.open({ engine });
  try {
    // The page's time field accepts only whole minutes.
    const firstMs = Math.floor(Date.now() / 60_000) * 60_000 - MESSAGES * SPACING_MS;
    await produceOrders(stage, firstMs);
    await createTopics(stage);
    const page = await stage.page("topics");
    const figures = { ...(await listFigures(page)), ...(await messageFigures(page, firstMs)) };
    await noteTurnsOf(stage.cluster);
    return { ...figures, "console: 10,000 topics and 1,000,000 messages, longest task": await longestTask(page) };
  } finally {
    await stage.close();
  }
}

/**
 * Fills the topic "orders" with JSON messages of about 100 bytes, round-robin across its
 * partitions.
 */
async function produceOrders(stage: Stage, firstMs: number): Promise<void> {
  await makeTopic(stage.cluster, `orders:${PARTITIONS}:3`);
  const encoder = new TextEncoder();
  const order = (id: number) => {
    const state = id % (MESSAGES / MATCHES) === 0 ? "refunded" : "shipped";
    const value = { id, state, customer: `customer-${id % 9973}`, total: id % 500, note: "Leave it at the door." };
    return {
      key: encoder.encode(`order-${id}`),
      value: encoder.encode(JSON.stringify(value)),
      timestamp: firstMs + id * SPACING_MS,
    };
  };
  await withAdmin(stage.cluster, async (admin) => {
    const sender = new RecordSender(admin, "orders", await recordPorts(), 0);
    await sender.open();
    for (let first = 0; first < MESSAGES; first += BATCH_RECORDS * PARTITIONS) {
      for (let partition = 0; partition < PARTITIONS; partition++) {
        const batch = Array.from({ length: BATCH_RECORDS }, (_, at) => order(first + at * PARTITIONS + partition));
        await sender.sendTo(partition, batch);
      }
    }
  });
}

/** Creates single-partition topics, several in parallel. */
async function createTopics(stage: Stage): Promise<void> {
  await withAdmin(stage.cluster, async (admin) => {
    const numbers = Array.from({ length: TOPICS }, (_, index) => index).values();
    const create = async (): Promise<void> => {
      for (const each of numbers)
        await createTopic(admin, { name: `many-${each}`, partitions: 1, replicationFactor: 1 }, {}, false);
    };
    await Promise.all(Array.from({ length: CONCURRENT_CREATIONS }, create));
    await until("the brokers have opened all logs", 60_000, async () =>
      (await topicFigures(admin)).every(({ records, bytes }) => records >= 0 && bytes >= 0),
    );
  });
}

/** Measures the list of topics on a page that is still loading. */
async function listFigures(page: Page): Promise<Record<string, number>> {
  return {
    "console: 10,000 topics listed": await shownAt(page, "[data-topic]", "many-"),
    "console: 10,000 topics listed with their figures": await shownAt(page, "[data-topic]", "delete"),
    "console: 10,000 topics found and scrolled, longest freeze": await searchAndScroll(page, "many-7777"),
  };
}

/** Opens the topic "orders" from the topic list, and measures its message page. */
async function messageFigures(page: Page, firstMs: number): Promise<Record<string, number>> {
  /** Returns the time from an action until the page shows the message with this id, in ms. */
  const timeToShow = async (id: number, action: () => Promise<unknown>): Promise<number> => {
    const begin = performance.now();
    await action();
    await shownAt(page, ".record .value", `{"id":${id},`);
    return performance.now() - begin;
  };
  const from = page.getByLabel(/^From/);
  await page.getByRole("searchbox").fill("orders");
  await page.getByRole("link", { name: "orders", exact: true }).click();
  await page.waitForSelector("[data-partition='0']");

  await watchFrames(page);
  const newest = await timeToShow(MESSAGES - 1, () => page.locator(".topic-tabs a", { hasText: "Messages" }).click());
  const opening = await longestFrame(page);
  const older = await timeToShow(MESSAGES - 101, () => page.getByRole("button", { name: "Older" }).click());
  await from.selectOption("time");
  const middle = formatTimestampInput(firstMs + (MESSAGES / 2) * SPACING_MS);
  const time = await timeToShow(MESSAGES / 2, () => page.getByLabel("At or after").fill(middle));

  await from.selectOption("newest");
  await page.getByRole("searchbox").fill("refunded");
  await page.keyboard.press("Enter");
  const begin = performance.now();
  await page
    .getByText(`Searched about 1,000,000 records in ${PARTITIONS} partitions: ${MATCHES} matches.`)
    .waitFor({ timeout: SEARCH_TIMEOUT_MS });
  const search = performance.now() - begin;
  await scroll(page, ".record");

  await page.getByRole("searchbox").fill("");
  await page.getByLabel(/^Partition/).selectOption("0");
  await from.selectOption("offset");
  const field = page.getByRole("textbox", { name: "Offset" });
  await field.fill("123456");
  const offset = await timeToShow(123_456 * PARTITIONS, () => field.press("Enter"));
  return {
    "console: messages opened among 10,000 topics, longest freeze": opening,
    "console: 1,000,000 messages, newest page": newest,
    "console: 1,000,000 messages, older page": older,
    "console: 1,000,000 messages, jump to a time": time,
    "console: 1,000,000 messages, jump to an offset": offset,
    "console: 1,000,000 messages, search through all": search / 1000,
    "console: 1,000,000 messages searched and scrolled, longest freeze": await longestFrame(page),
  };
}
