import { median } from "../../test/support/statistics.ts";
import { type Comparisons, Workbench } from "./workbench.ts";

export const COMMANDS = ["--help", "topic list", "produce notes hello", "consume notes --from-beginning", "group list"];
const TURNS = 9;

/** Runs everyday commands in turns with a Node that does nothing. */
export function compareCommands(): Promise<Comparisons> {
  return Workbench.run(["--topic", "notes"], async (bench) => {
    const results: Comparisons = {};
    for (const command of COMMANDS) {
      const [ours, peer]: number[][] = [[], []];
      for (let turn = 0; turn < TURNS; turn++) {
        ours.push(await bench.cost(`holdfast ${command}`));
        peer.push(await bench.cost('"$NODE" -e 0'));
      }
      results[command] = { ours: median(ours), peer: median(peer) };
    }
    return results;
  });
}
