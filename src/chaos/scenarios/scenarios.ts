import type { ScenarioName } from "../report.ts";
import { abortedInput, poison } from "./bad-input.ts";
import { deadLetterFails } from "./dead-letters.ts";
import { dependencyDown, killDuringWrite, responseLost, writeFails } from "./dependency-faults.ts";
import { firstBatchFails, longOutage, sendFails } from "./failed-sends.ts";
import type { Scenario } from "./injection.ts";
import { killAfterCommit, killBeforeCommit } from "./kills.ts";
import { leaderDies } from "./leader-deaths.ts";
import { slowHandler, zombie } from "./lost-partitions.ts";
import { rollingDeploy } from "./rolling-deploy.ts";
import { busyStop, idleRestart } from "./stops.ts";

export const SCENARIOS: Readonly<Record<Exclude<ScenarioName, "baseline">, Scenario>> = {
  "first-batch-fails": firstBatchFails,
  "send-fails": sendFails,
  "kill-after-commit": killAfterCommit,
  "kill-before-commit": killBeforeCommit,
  "idle-restart": idleRestart,
  "busy-stop": busyStop,
  zombie,
  "slow-handler": slowHandler,
  "dependency-down": dependencyDown,
  "write-fails": writeFails,
  "kill-during-write": killDuringWrite,
  "response-lost": responseLost,
  "long-outage": longOutage,
  "leader-dies": leaderDies,
  "aborted-input": abortedInput,
  "rolling-deploy": rollingDeploy,
  poison,
  "dead-letter-fails": deadLetterFails,
};
