import { executeCommand, type FaultVerb } from "../../cluster/faults/faults.ts";
import type { RunningCluster } from "../../cluster/running-cluster.ts";
import { messageOf } from "../../runtime/failure.ts";
import { note } from "../output/output.ts";
import { processLine } from "./process-line.ts";

const HELP = `
  1–9  select a broker, then  k kill it (SIGKILL)   r restart it   p pause it (SIGSTOP)   c continue it (SIGCONT)
  o    open the console       s  list the brokers           q quit
`;

/** Handles key presses in the terminal. Returns a function that restores the terminal. */
export function listenForKeys(
  cluster: RunningCluster,
  consoleUrl: string | null,
  open: (url: string) => Promise<void>,
  quit: () => void,
): () => void {
  let selected: number | null = null;
  const { stdin } = process;
  stdin.setRawMode(true);
  stdin.resume();
  stdin.setEncoding("utf8");
  stdin.on("data", onKeys);
  return () => {
    stdin.off("data", onKeys);
    stdin.setRawMode(false);
    stdin.pause();
  };

  function onKeys(keys: string): void {
    for (const key of keys) onKey(key);
  }

  function onKey(key: string): void {
    // In raw mode, Ctrl-C and Ctrl-D arrive as characters rather than signals.
    if (key === "q" || key === "\u0003" || key === "\u0004") quit();
    else if (key === "h" || key === "?") note(HELP);
    else if (key === "s") showProcesses();
    else if (key === "o") openConsole();
    else if (key >= "1" && key <= "9") select(Number(key));
    else {
      const verb = VERBS[key];
      if (verb !== undefined) runOnSelected(verb);
    }
  }

  function select(id: number): void {
    const ids = cluster.brokers.map(({ plan }) => plan.id);
    selected = ids.includes(id) ? id : null;
    if (selected === null) note(`There is no broker ${id}. Choose one of ${ids.join(", ")}.`);
    else note(`Broker ${id}: k kill, r restart, p pause, c continue.`);
  }

  function showProcesses(): void {
    for (const { plan, state, pid } of cluster.brokers) note(`Broker ${plan.id}: ${state}, process ${pid ?? "none"}.`);
  }

  function openConsole(): void {
    note(consoleUrl === null ? "The console is off (--no-console)." : `The console is at ${consoleUrl}`);
    if (consoleUrl !== null) void open(consoleUrl);
  }

  function runOnSelected(verb: FaultVerb): void {
    if (selected === null) {
      note("Select a broker first by pressing its number.");
      return;
    }
    executeCommand(cluster, { verb, broker: selected }).then(
      ([report]) => note(processLine(report, verb)),
      (error) => note(messageOf(error)),
    );
  }
}

const VERBS: Record<string, FaultVerb | undefined> = { k: "kill", r: "restart", p: "pause", c: "heal" };
