import type { Page } from "playwright-core";
import { type Move, movesUpTo } from "../../src/learn/chapters/chapter.ts";
import { late } from "../../src/learn/chapters/machines.ts";
import { moveResult, row } from "./browser.ts";
import { expect } from "./fixture.ts";

/** Makes the moves of a chapter's main button by pressing only Enter. */
export async function playWithEnter(page: Page, moves: readonly Move[]): Promise<void> {
  await page.locator(".act .go").focus();
  for (const { say } of moves) {
    await page.keyboard.press("Enter");
    await moveResult(page, say).waitFor();
  }
}

/**
 * Opens the chapter `late` from the controls for experiments. Asserts that the outdated replica
 * leads only after an unclean election, which loses an acknowledged record on both replicas.
 */
export async function playUncleanElection(page: Page): Promise<void> {
  const moves = movesUpTo(late, "force");
  await page.getByRole("button", { name: late.title }).click();
  await page.getByRole("heading", { name: late.title }).waitFor();
  await playWithEnter(page, moves.slice(0, 4));
  await page.getByRole("button", { name: "No, it missed a message" }).click();
  await playWithEnter(page, [moves[4]]);
  await page.getByText("Your guess “No, it missed a message” was right.").waitFor();
  await expect(page.locator("[data-is=leads]")).toHaveCount(0);
  const logs = page.locator("[data-cast] td:nth-child(3)");
  await expect(logs).toHaveText(["0: Rent paid, 1: Ann paid 20", /^0: Rent paid, 1: (?!Ann)/, "no replica"]);
  await page.getByRole("button", { name: "Force broker 2 to lead" }).click();
  await page.getByRole("heading", { name: moves[5].say }).waitFor();
  await expect(page.locator(".clock .bad")).toHaveText("1 lost");
  await expect(logs).toHaveText([
    "0: Rent paid, 1: Ann paid 20 (lost), 1: Bob paid 50",
    "0: Rent paid, 1: Bob paid 50",
    "no replica",
  ]);
}

/**
 * Loses a record in an unclean election, using the routes /api/experiment/ and the controls for
 * experiments. Asserts that the process table shows the loss.
 */
export async function loseRecordByHand(page: Page, isScratch: boolean): Promise<void> {
  const { origin } = new URL(page.url());
  const topic = "breakdown-stale";
  const press = (name: string) => page.getByRole("button", { name, exact: true }).first().click();
  const post = (name: string) =>
    page.request.post(`${origin}${isScratch ? "/scratch" : ""}/api/experiment/${name}`, {
      data: { topic, partition: 0 },
    });
  expect(await (await post("stale")).json()).toEqual({ topic, replicas: [1, 2] });
  await page.goto(`${origin}/?topic=${topic}${isScratch ? "&cluster=scratch" : ""}`);
  await page.waitForSelector("[data-feed=live]");
  await press("Run");
  await page.waitForSelector(row(2));
  await press("Kill broker 2");
  await page.locator("[data-fact=isr]", { hasText: /^1$/ }).waitFor();
  await press("Run again");
  await page.waitForSelector(row(2, "amber"));
  await press("Kill broker 1");
  await page.waitForSelector("[data-quorum-lost]");
  await press("Start broker 2");
  await page.locator("[data-fact=leader]", { hasText: "none" }).waitFor();
  await page.waitForSelector("[data-lane='2'].is-up");
  await expect(await post("unclean")).toBeOK();
  await page.locator(row(3, "red"), { hasText: "Lost: broker 2 was elected uncleanly" }).waitFor();
}
