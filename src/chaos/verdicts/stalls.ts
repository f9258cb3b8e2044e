import { possibleReasonsText } from "../../admin/why/why-causes.ts";
import type { Settled } from "../trial/settle.ts";
import { MAX_EXITS, type Trial } from "../trial/trial.ts";
import type { Remedy } from "./advice.ts";
import { DEPENDENCY_FAILURES } from "./causes.ts";
import type { Observation } from "./observation.ts";

/** Finds out why the program has stopped making progress, while the cluster can still be asked. */
export async function explainStall(
  trial: Trial,
  { kind, missing, waitedMs }: Extract<Settled, { waitedMs: number }>,
): Promise<Partial<Pick<Observation, "stall" | "doubt">>> {
  const { traffic, options, stage, scenario } = trial;
  const { overruns, pollIntervalMs } = traffic.memberships;
  const stall = (because: string, remedy: Remedy) => ({ stall: { inputs: missing, because, remedy } });
  if (kind === "rebalancing" || overruns > 1)
    return stall(
      `Its handler needs longer for the records of one poll than its group waits (max.poll.interval.ms is ${(pollIntervalMs ?? 0) / 1000} s). It dropped out ${overruns} times without a commit, and got the same records again.`,
      "poll-interval",
    );
  let remedy: Remedy = scenario === "poison" ? "poison" : "exit-on-failure";
  if (kind === "crashing")
    return stall(`It ${trial.lastEnd}, and did so ${MAX_EXITS} times without any new output.`, remedy);
  const seconds = Math.round(waitedMs / 1000);
  if (!trial.isReady && trial.exits === 0)
    return {
      doubt: `After its restart, the program did not take records within ${seconds} s. If it starts slowly, raise ${options.nameOf("patienceMs")}.`,
    };
  if (DEPENDENCY_FAILURES.includes(scenario)) remedy = "reconnect";
  if (scenario === "slow-handler" || scenario === "rolling-deploy") remedy = "rejoin";
  if (options.endpoint !== null)
    return stall(`It kept running, but no new request reached ${trial.output.label} for ${seconds} s.`, remedy);
  const because = `It kept running, but wrote and committed nothing new for ${seconds} s.`;
  const waiting = missing.find((input) => input.topic !== "" && !trial.isPromised(input));
  const group = traffic.subscriptions.get(waiting?.topic ?? "") ?? traffic.settings.groupId;
  if (group === "" || waiting === undefined) return stall(because, remedy);
  const { topic, partition, offset } = waiting;
  const { reason, message, possible } = await stage.client.why({ topic, partition, offset, group });
  if (reason === "no-leader") return { doubt: `The cluster was unhealthy. ${message}` };
  const [certain] = message.split(` ${possibleReasonsText(possible)}`);
  return stall(`${because} ${certain}`, remedy);
}
