import { type Command, type Moment, type Script, SERVING_US } from "./protocol.ts";
import { TOPIC_COMMANDS } from "./worker-backend.ts";

const FAULT_TEXTS: Readonly<Record<string, string>> = {
  kill: "killed",
  stop: "stopped",
  restart: "started",
  pause: "paused",
  partition: "cut off",
  "slow-disk": "slowed down the disk of",
  wipe: "wiped the disk of",
  heal: "healed",
};

const GROUP_STEP_TEXTS: Readonly<Record<string, string>> = {
  join: "started",
  leave: "stopped",
  die: "killed",
  take: "gave a job to",
  accept: "finished the job of",
  inspect: "inspected",
};

/** Formats a virtual time, such as 1:02.345. */
export function formatVirtualTime(us: Moment): string {
  const ms = Math.floor(us / 1000);
  const seconds = `${Math.floor(ms / 1000) % 60}`.padStart(2, "0");
  return `${Math.floor(ms / 60_000)}:${seconds}.${`${ms % 1000}`.padStart(3, "0")}`;
}

/** Describes an action as the end of a sentence that begins with "you". */
export function actionText({ path, body }: Command): string {
  const { verb, broker, value, topic, name, offset, key, group, typed, step, values, commits } = body as Readonly<
    Record<string, unknown>
  >;
  switch (path) {
    case "/api/fault":
      return `${FAULT_TEXTS[String(verb)] ?? String(verb)} ${broker === null ? "all brokers" : `broker ${broker}`}`;
    case "/api/run":
    case "/api/messages/send":
      return `sent ${JSON.stringify(value)}`;
    case "/api/read":
      return `read offset ${offset}`;
    case "/api/read-each":
      return `read offset ${offset} from each broker`;
    case "/api/story/topic":
    case "/api/chapter":
      return `created topic ${topic}`;
    case "/api/topics":
      return `created topic ${name}`;
    case "/api/experiment/unclean":
      return `elected an out-of-sync replica of ${topic} as leader`;
    case "/api/experiment/erase":
      return `removed the files of ${topic} from broker ${broker}`;
    case "/api/experiment/stale":
      return "prepared an out-of-sync replica";
    case "/api/kitchen":
      return `ran the program ${group}`;
    case "/api/team":
      return `${GROUP_STEP_TEXTS[String(step)] ?? String(step)} the consumer ${name}`;
    case "/api/protocols/start":
      return "started a group for each protocol";
    case "/api/protocols/kill":
      return "killed a consumer in both groups";
    case "/api/payment":
      return `sent ${(values as readonly string[]).map((each) => JSON.stringify(each)).join(" and ")} in one transaction${commits === true ? "" : ", and crashed"}`;
    case "/api/delays":
      return "changed the delays of the network and the disks";
    default:
      if (path.endsWith("/config")) return `set ${key} to ${value}`;
      if (path.endsWith("/delete")) return `deleted ${typed}`;
      if (path.endsWith("/undo-reset")) return "undid a reset of a group's offsets";
      return path.endsWith("/reset") ? "moved the committed offset of a group" : path.replace("/api/", "");
  }
}

/** Returns the id of the broker whose fault an action starts or ends, or null for other actions. */
export function affectedBroker({ path, body }: Command): number | null {
  const { broker } = body as { broker?: unknown };
  return path === "/api/fault" && typeof broker === "number" ? broker : null;
}

/** Returns a copy of the script in which the action at `index` affects `broker` instead. */
export function withBroker(script: Script, index: number, broker: number): Script {
  return script.map((action, at) =>
    at === index ? { ...action, body: { ...(action.body as object), broker } } : action,
  );
}

/**
 * Returns the virtual time from which to show a run. Skips initial actions that only create topics.
 */
export function firstShownTime(script: Script, end: Moment): Moment {
  const first = script.find(({ path }) => !TOPIC_COMMANDS.has(path));
  return Math.min(end, first === undefined ? end : Math.max(SERVING_US, first.at - 1));
}
