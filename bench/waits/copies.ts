import { shipment } from "./shipments.ts";
import { type Comparisons, Workbench } from "./workbench.ts";

const RECORDS_PER_FILE = 10_000;

/** Writes `count` records to the topic `shipments`. */
export async function produceShipments(bench: Workbench, count: number): Promise<void> {
  for (let first = 0; first < count; first += RECORDS_PER_FILE) {
    const lines = Array.from({ length: RECORDS_PER_FILE }, (_, at) => `${JSON.stringify(shipment(first + at))}\n`);
    await bench.write("lines", lines.join(""));
    await bench.cost("kcat -P -t shipments -l lines");
  }
}

/** Backs up, restores and undeletes a topic of `count` records, beside `cp` of its segments. */
export function compareCopies(count: number): Promise<Comparisons> {
  return Workbench.run(["--topic", "shipments:1"], async (bench) => {
    await produceShipments(bench, count);
    const segments = (await bench.shell("find data -path '*/shipments-0/*.log'")).output.replaceAll("\n", " ");
    const copy = (): Promise<number> =>
      bench.cost(`mkdir copy; cp --reflink=never ${segments} copy; sync copy/*; rm -r copy`);
    const results: Comparisons = {
      "backup create": { ours: await bench.cost("holdfast backup create saved"), peer: await copy() },
      "backup restore": { ours: await bench.cost("holdfast backup restore saved --data-dir new"), peer: await copy() },
    };
    const peer = await copy();
    await bench.cost("holdfast topic delete shipments");
    let command = 0;
    const broker = await bench.brokerCost(async () => {
      command = await bench.cost("holdfast undo restore shipments");
    });
    await bench.costOfPrinting(count, "kcat -C -e -t shipments");
    return { ...results, "undo restore": { ours: command + broker, peer } };
  });
}
