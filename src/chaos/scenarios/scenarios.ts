import type { ScenarioName } from "../report.js";
import { abortedInput, poison } from "./bad-input.js";
import { deadLetterFails } from "./dead-letters.js";
import { dependencyDown, killDuringWrite, responseLost, writeFails } from "./dependency-faults.js";
import { firstBatchFails, leaderDies, longOutage, sendFails } from "./failed-sends.js";
import type { Scenario } from "./injection.js";
import { killAfterCommit, killBeforeCommit } from "./kills.js";
import { slowHandler, zombie } from "./lost-partitions.js";
import { rollingDeploy } from "./rolling-deploy.js";
import { busyStop, idleRestart } from "./stops.js";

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
