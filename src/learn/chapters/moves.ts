import type { ConsoleEventKind } from "../../console/event.ts";
import { type ChapterAction, type ChapterRun, lessonTopicName, type Move } from "./chapter.ts";

/** A request to the console that executes one action of a chapter. */
export interface ConsoleRequest {
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
}

export const CUT_AND_SEND_PATH = "/api/experiment/cut-and-send";

/** The partition of all actions that name no other. */
const partition = 0;
/** Consumer group of the page's own consumer. */
const READER_GROUP = "breakdown-reader";
/**
 * Fault commands, by chapter action name. `start` heals all faults of a broker, because a network
 * partition or a pause would otherwise remain.
 */
const VERBS = { kill: "kill", start: "heal", wipe: "wipe", cut: "partition", freeze: "pause" } as const;

/** Returns the request that executes an action. */
export function requestFor(
  action: Exclude<ChapterAction, { do: "await" }>,
  { chapter: { id }, cast }: Pick<ChapterRun, "chapter" | "cast">,
): ConsoleRequest {
  const topic = lessonTopicName(id);
  switch (action.do) {
    case "send": {
      const { value, key = null, acks, to = id } = action;
      return {
        path: "/api/run",
        body: { topic: lessonTopicName(to), partition: action.partition ?? partition, value, key, acks },
      };
    }
    case "pay":
      return { path: "/api/payment", body: { topic, values: action.values, commits: action.commits } };
    case "join":
    case "leave":
    case "die":
    case "take":
    case "accept":
    case "inspect":
      return { path: "/api/team", body: { topic, name: action.member, step: action.do } };
    case "read": {
      const body = { topic: lessonTopicName(action.from ?? id), partition, offset: action.offset };
      return { path: "/api/read", body };
    }
    case "erase":
      return { path: "/api/experiment/erase", body: { topic, broker: cast[action.role] } };
    case "elect":
      return { path: "/api/experiment/unclean", body: { topic, partition } };
    case "discard":
      return { path: `/api/topics/${topic}/delete`, body: { typed: topic } };
    case "make":
      return {
        path: "/api/chapter",
        body: { topic: lessonTopicName(action.topic), copies: action.copies, configs: {} },
      };
    case "setting":
      return { path: `/api/topics/${topic}/config`, body: { key: action.name, value: action.value } };
    case "reread": {
      const body = { to: "shift", value: action.by, dryRun: false, only: { topic, partition } };
      return { path: `/api/groups/${action.group ?? READER_GROUP}/reset`, body };
    }
    case "cook":
      return { path: "/api/kitchen", body: { topic, group: action.group, saves: action.saves } };
    case "upload":
      return { path: "/api/store/upload", body: { topic, group: action.group, end: action.end } };
    case "recover":
      return { path: "/api/store/recover", body: { topic, group: action.group } };
    default:
      return {
        path: "/api/fault",
        body: { verb: VERBS[action.do], broker: action.role === "all" ? null : cast[action.role] },
      };
  }
}

/** The functions that a chapter needs from its host, such as the page. */
export interface ChapterHost {
  /** Whether the brokers' time stands still between two commands. */
  readonly isSimulated: boolean;
  command(path: string, body: unknown): Promise<unknown>;
  /** Resolves once `holds` returns true. `holds` is called after each event. */
  waitUntil(holds: () => boolean): Promise<void>;
  nameRun(): string;
  /** Returns the page's message at this offset, or null if there is none. */
  messageAt(offset: number): { readonly run: string; readonly crc: number } | null;
}

/**
 * The event kind that each of these actions causes. The action first waits for all expected events
 * that precede the first event of that kind. For example, a restarted broker must be registered
 * before it can be elected.
 */
const WAITS_FOR: Partial<Record<ChapterAction["do"], ConsoleEventKind>> = { read: "read", elect: "leader" };

/**
 * Maximum number of attempts to read a message. Brokers that have just started may take longer than
 * the consumer's timeout.
 */
const MAX_READ_ATTEMPTS = 5;

/**
 * Executes the actions of a move. Returns the first unexpected error, or null if there was none.
 * The results arrive as events.
 */
export async function makeMove(run: ChapterRun, move: Move, host: ChapterHost): Promise<unknown> {
  run.begin(move);
  const expectsFailure = move.expect.some(({ kind, failed }) => kind === "refused" || failed === true);
  // A leader acknowledges for about a second after it is cut off, which two requests to real brokers may miss.
  let pendingCut: ConsoleRequest | null = null;
  for (const [index, action] of move.do.entries()) {
    if (action.do === "cut" && move.do[index + 1]?.do === "send" && !host.isSimulated) {
      pendingCut = requestFor(action, run);
      continue;
    }
    if (action.do === "await") {
      await host.waitUntil(() => run.metCount >= action.count);
      continue;
    }
    const kind = WAITS_FOR[action.do];
    if (kind !== undefined) await host.waitUntil(() => run.isReadyFor(kind));
    if (run.isAborted) break;
    const own = requestFor(action, run);
    const { path, body } =
      pendingCut === null ? own : { path: CUT_AND_SEND_PATH, body: { ...own.body, broker: pendingCut.body.broker } };
    pendingCut = null;
    const execute = (): Promise<unknown> => host.command(path, { ...runFields(action, host), ...body });
    if (action.do === "send" && action.isAsync === true) {
      // Ignore the response, because an event reports whether the message was acknowledged.
      void execute().catch(() => undefined);
      continue;
    }
    const problem = await callWithRetries(execute, action.do === "read" && !expectsFailure ? MAX_READ_ATTEMPTS : 1);
    // Sending and reading may fail if the move expects it, but injecting a fault must not fail.
    if (problem === null || run.isAborted || (expectsFailure && !(action.do in VERBS))) continue;
    run.isAborted = run.move === move;
    return problem;
  }
  return null;
}

/** Calls `execute` up to `times` times. Returns null on success, or the last error. */
async function callWithRetries(execute: () => Promise<unknown>, times: number): Promise<unknown> {
  try {
    await execute();
    return null;
  } catch (problem) {
    return times > 1 ? callWithRetries(execute, times - 1) : problem;
  }
}

function runFields(action: ChapterAction, host: ChapterHost): object {
  if (action.do === "send") return { run: host.nameRun() };
  if (action.do === "pay") return { runs: action.values.map(() => host.nameRun()) };
  if (action.do !== "read") return {};
  const message = host.messageAt(action.offset);
  return { run: message?.run ?? "", sentCrc: message?.crc ?? null };
}
