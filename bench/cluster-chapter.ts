import type { EngineName } from "../src/cluster/engine.ts";
import { Stage } from "../test/browser/browser.ts";
import { framesPerSecond, longestFrame } from "./console-frames.ts";

const FAULTS = ["Kill broker 1", "Cut off broker 3", "Start broker 1", "Connect broker 3", "Crash Ben"];
const FAULT_INTERVAL_MS = 2000;

/** Measures how smoothly the chapter "A whole cluster, alive" runs in Chromium, with its animations. */
export async function chapterFigures(engine: EngineName): Promise<Record<string, number>> {
  const stage = await Stage.open({ engine });
  try {
    const first = await stage.page("?chapter=cluster", { still: false });
    await first.locator(".flow").waitFor();
    const atStart = await framesPerSecond(first, () => first.waitForTimeout(FAULTS.length * FAULT_INTERVAL_MS));
    await first.context().close();

    const page = await stage.page("?chapter=cluster&mode=sandbox", { still: false });
    for (const [name, value] of Object.entries({ Brokers: "5", Partitions: "4", Replicas: "5" }))
      await page.getByRole("combobox", { name, exact: true }).selectOption(value);
    await page.locator("[aria-busy=false]").waitFor();
    const sent = async (): Promise<number> => Number(await page.locator("[data-count=sent]").textContent());
    const [sentBefore, startMs] = [await sent(), performance.now()];
    const inLargest = await framesPerSecond(page, async () => {
      for (const name of FAULTS) {
        await page.getByRole("button", { name }).click();
        await page.waitForTimeout(FAULT_INTERVAL_MS);
      }
    });
    return {
      "course: the cluster chapter as it starts": atStart,
      "course: its largest cluster, while brokers fail": inLargest,
      "course: its largest cluster, longest freeze": await longestFrame(page),
      "course: its largest cluster, messages sent (5 is real time)":
        (((await sent()) - sentBefore) * 1000) / (performance.now() - startMs),
    };
  } finally {
    await stage.close();
  }
}
