import { crc32c } from "../../core/base/crc32c.ts";
import { type Chapter, GROUP_STEPS, type GroupStep } from "../chapters/chapter.ts";
import { findChapter } from "../chapters/chapters.ts";
import { type Action, type Command, type Moment, SCRIPT_LIMITS, type Script } from "./protocol.ts";

/**
 * The contents of a link that replays a run. They are encoded in the URL fragment (`#…`), which
 * browsers do not send to servers:
 *
 *     release/seed/chapter/actions/rest/hash      0.1.0/1k/-/5q2M3.16uhsSSGVsbG8.z2K1/m3a/9f03ab12
 *
 * An action consists of the time since the previous action, a letter for the command, and the
 * command's fields. `rest` is the time after the last action. Numbers are in base 36, texts in
 * base64url. The letters represent known commands, so a link never contains paths.
 */
export interface Link {
  /** Release that recorded the run. With the same seed, another release may behave differently. */
  readonly release: string;
  readonly seed: number;
  /** Id of the chapter that is being played; null for the first page's own story. */
  readonly chapter: string | null;
  readonly script: Script;
  /** Virtual time up to which the link plays the run. */
  readonly us: Moment;
  /** First digits of the hash of the run at virtual time `us`. */
  readonly hash: string;
}

/**
 * Maximum length of a link. Browsers and messaging apps accept longer links, but no run played by
 * hand comes close to this limit.
 */
const MAX_LENGTH = 16_000;
const MAX_SEED = 2 ** 32 - 1;

/** An error shown to the user if a run cannot be encoded as a link or a link is invalid. */
export class LinkFailure extends Error {}

export function writeLink(link: Link): string {
  const { release, seed, chapter, script, us, hash } = link;
  const context = new LinkContext(chapter);
  let lastAt = 0;
  const actions: string[] = [];
  for (const { at, path, body } of script) {
    const command = { path, body };
    const subject = commandPartition(command);
    if (subject !== null && !context.isAt(subject)) {
      actions.push(`0G${context.moveTo(subject)}`);
    }
    const action = encodeCommand(command, context);
    if (action === null) throw new LinkFailure(`A link cannot contain the action ${path}.`);
    actions.push(`${(at - lastAt).toString(36)}${action}`);
    lastAt = at;
  }
  const text = [release, seed.toString(36), chapter ?? "-", actions.join("."), (us - lastAt).toString(36), hash].join(
    "/",
  );
  if (text.length > MAX_LENGTH)
    throw new LinkFailure(
      `This run is too long for a link: ${text.length} characters, but the limit is ${MAX_LENGTH}.`,
    );
  return text;
}

/**
 * Returns the release recorded in a link. The rest of the link is not parsed, because other
 * releases may use a different format.
 */
export function parseRelease(text: string): string {
  const [release] = text.split("/", 1);
  if (!/^\d+\.\d+\.\d+[\w.+-]*$/.test(release)) throw damagedLink("it does not begin with a release");
  return release;
}

export function readLink(text: string): Link {
  if (text.length > MAX_LENGTH)
    throw new LinkFailure(`This link is too long: ${text.length} characters, but the limit is ${MAX_LENGTH}.`);
  const release = parseRelease(text);
  const parts = text.split("/");
  if (parts.length !== 6) throw damagedLink(parts.length < 6 ? "its end is missing" : "it has extra data at its end");
  const [, seed, chapterId, actions, restUs, hash] = parts;
  if (!/^[0-9a-f]{8}$/.test(hash)) throw damagedLink("its last part must be a hash of 8 digits");
  const chapter = chapterId === "-" ? null : chapterId;
  if (chapter !== null && findChapter(chapter) === null)
    throw damagedLink(`unknown chapter ${JSON.stringify(chapter)}`);
  const context = new LinkContext(chapter);
  const script: Action[] = [];
  let us = 0;
  for (const action of actions === "" ? [] : actions.split(".")) {
    const found = /^([0-9a-z]+)([A-Z])(.*)$/.exec(action);
    if (found === null) throw damagedLink(`invalid action ${JSON.stringify(action)}`);
    const [, since, letter, fields] = found;
    us += decodeNumber(since, SCRIPT_LIMITS.us);
    if (letter === "G") {
      const [partition, topic] = fields.split(",");
      context.moveTo({ topic: decodeText(topic), partition: decodeNumber(partition) });
    } else script.push({ at: us, ...decodeCommand(letter, fields, context) });
    if (script.length > SCRIPT_LIMITS.actions)
      throw new LinkFailure(`This link exceeds the limit of ${SCRIPT_LIMITS.actions} actions.`);
  }
  us += decodeNumber(restUs, SCRIPT_LIMITS.us);
  if (us > SCRIPT_LIMITS.us)
    throw new LinkFailure(`This link exceeds the run time limit of ${SCRIPT_LIMITS.us / 60e6} minutes.`);
  return { release, seed: decodeNumber(seed, MAX_SEED), chapter, script, us, hash };
}

interface LinkPartition {
  readonly topic: string;
  readonly partition: number;
}

/**
 * Values that actions in a link refer to: the current topic and partition, and the texts sent so
 * far.
 */
class LinkContext implements LinkPartition {
  topic: string;
  partition = 0;
  /** Texts of the producer runs, ordered by run number. Run numbers start at 1. */
  readonly sent: string[] = [];

  constructor(chapter: string | null) {
    this.topic = chapter === null ? "breakdown" : `lesson-${chapter}`;
  }

  isAt({ topic, partition }: LinkPartition): boolean {
    return this.topic === topic && this.partition === partition;
  }

  /**
   * Changes the current topic and partition. Returns the fields that represent this change in a
   * link.
   */
  moveTo({ topic, partition }: LinkPartition): string {
    this.topic = topic;
    this.partition = partition;
    return `${partition.toString(36)},${encodeText(topic)}`;
  }
}

type Fields = Readonly<Record<string, unknown>>;

/** The commands that a letter in a link represents, and the format of their fields. */
interface CommandFormat {
  matches(path: string, fields: Fields): boolean;
  /** Returns the fields of a command. The link separates them with commas. */
  write(fields: Fields, context: LinkContext, path: string): readonly string[];
  read(texts: readonly string[], context: LinkContext): Command;
}

const MIN_INSYNC = "min.insync.replicas";
const RESET = /^\/api\/groups\/([^/]+)\/reset$/;
/**
 * Paths of commands without fields. These commands share one letter in a link, because no other
 * letters are free.
 */
const BODILESS_PATHS = ["/api/experiment/stale", "/api/protocols/start", "/api/protocols/kill"];
/** Possible values of `saves` in a `cook` action. A link encodes a value by its index. */
const COMMIT_TIMES: readonly unknown[] = ["after", "before", "never"];

const encodeNumber = (value: unknown): string => (typeof value === "number" ? value.toString(36) : "");

function sendFormat(acks: number): CommandFormat {
  return {
    matches: (path, fields) => path === "/api/run" && fields.acks === acks,
    write: ({ value, key }) => [value, ...(key === null ? [] : [key])].map((text) => encodeText(String(text))),
    read: ([text, named], { topic, partition, sent }) => {
      const value = decodeText(text);
      const key = named === undefined ? null : decodeText(named);
      sent.push(value);
      return { path: "/api/run", body: { run: String(sent.length), topic, partition, value, key, acks } };
    },
  };
}

function faultFormat(verb: string): CommandFormat {
  return {
    matches: (path, fields) => path === "/api/fault" && fields.verb === verb,
    write: ({ broker }) => [encodeNumber(broker)],
    read: ([broker]) => ({ path: "/api/fault", body: { verb, broker: decodeNullable(broker) } }),
  };
}

/**
 * Returns the format of a command that reads a message. The message's run is omitted if it is the
 * latest one.
 */
function readFormat(path: string): CommandFormat {
  return {
    matches: (other) => other === path,
    write: ({ offset, run, group, isolation }, { sent }) => {
      const named = typeof group === "string" ? [encodeText(group)] : isolation === undefined ? [] : [""];
      const more = isolation === undefined ? named : [...named, "1"];
      return [
        encodeNumber(offset),
        ...(more.length === 0 && run === String(sent.length) ? [] : [String(run)]),
        ...more,
      ];
    },
    read: ([offset, run, named = "", isCommitted], { topic, partition, sent }) => {
      const name = run ?? String(sent.length);
      const value = sent[Number(name) - 1];
      if (name !== "" && value === undefined)
        throw damagedLink(`it reads the message of run ${name}, which does not exist`);
      const sentCrc = value === undefined ? null : computeCrc(value);
      const group = named === "" ? {} : { group: decodeText(named) };
      const isolation = isCommitted === undefined ? {} : { isolation: "read_committed" };
      return {
        path,
        body: { run: name, topic, partition, offset: decodeNumber(offset), sentCrc, ...group, ...isolation },
      };
    },
  };
}

const WIPE = faultFormat("wipe");
const ERASE_PATH = "/api/experiment/erase";

const FORMATS: Readonly<Record<string, CommandFormat>> = {
  S: sendFormat(-1),
  L: sendFormat(1),
  O: sendFormat(0),
  K: faultFormat("kill"),
  Q: faultFormat("stop"),
  B: faultFormat("restart"),
  P: faultFormat("pause"),
  C: faultFormat("partition"),
  D: faultFormat("slow-disk"),
  // No letter is free, so a second field distinguishes the removal of a folder from a wiped disk.
  W: {
    matches: (path, fields) => path === ERASE_PATH || WIPE.matches(path, fields),
    write: ({ broker }, _, path) => [encodeNumber(broker), ...(path === ERASE_PATH ? ["f"] : [])],
    read: ([broker, isFolder], context) =>
      isFolder === undefined
        ? WIPE.read([broker], context)
        : { path: ERASE_PATH, body: { topic: context.topic, broker: decodeNumber(broker) } },
  },
  H: faultFormat("heal"),
  R: readFormat("/api/read"),
  E: readFormat("/api/read-each"),
  M: {
    matches: (path) => path === "/api/story/topic",
    write: ({ replicas }) => [encodeNumber(replicas)],
    read: ([replicas], { topic }) => ({ path: "/api/story/topic", body: { topic, replicas: decodeNumber(replicas) } }),
  },
  A: {
    matches: (path) => path === "/api/chapter",
    // Omit the replication factor if the chapter defines it.
    write: ({ copies }, { topic }) => [findChapterByTopic(topic) === null ? encodeNumber(copies) : ""],
    read: ([copies], { topic }) => {
      const chapter = copies === "" ? findChapterByTopic(topic) : { copies: decodeNumber(copies), configs: {} };
      if (chapter === null) throw damagedLink(`topic ${JSON.stringify(topic)} belongs to no chapter`);
      return { path: "/api/chapter", body: { topic, copies: chapter.copies, configs: chapter.configs ?? {} } };
    },
  },
  T: {
    matches: (path) => /^\/api\/topics\/lesson-[a-z]+\/delete$/.test(path),
    write: () => [],
    read: (_, { topic }) => ({ path: `/api/topics/${topic}/delete`, body: { typed: topic } }),
  },
  Y: {
    matches: (path) => RESET.test(path),
    write: ({ value }, _, path) => [
      encodeNumber(Math.abs(Number(value))),
      Number(value) > 0 ? "1" : "0",
      encodeText(RESET.exec(path)?.[1] ?? ""),
    ],
    read: ([by, isOnwards, group], { topic, partition }) => {
      const value = isOnwards === "1" ? decodeNumber(by) : 0 - decodeNumber(by);
      const body = { to: "shift", value, dryRun: false, only: { topic, partition } };
      return { path: `/api/groups/${decodeText(group)}/reset`, body };
    },
  },
  Z: {
    matches: (path) => path === "/api/kitchen",
    write: ({ saves, group }) => [String(COMMIT_TIMES.indexOf(saves)), encodeText(String(group))],
    read: ([saves, group], { topic }) => ({
      path: "/api/kitchen",
      body: { topic, group: decodeText(group), saves: COMMIT_TIMES[decodeNumber(saves)] },
    }),
  },
  F: {
    matches: (path) => path === "/api/team" || path === "/api/payment",
    write: ({ step, name, commits, values }, _, path) =>
      path === "/api/team"
        ? [String(GROUP_STEPS.indexOf(step as GroupStep)), encodeText(String(name))]
        : [commits === true ? "w" : "h", ...(values as readonly string[]).map(encodeText)],
    read: ([what, text, ...more], { topic, sent }) => {
      const first = decodeText(text);
      if (what !== "w" && what !== "h")
        return {
          path: "/api/team",
          body: { topic, name: first, step: GROUP_STEPS[decodeNumber(what, GROUP_STEPS.length - 1)] },
        };
      const values = [first, ...more.map(decodeText)];
      const runs = values.map((value) => String(sent.push(value)));
      return { path: "/api/payment", body: { topic, values, runs, commits: what === "w" } };
    },
  },
  J: {
    matches: (path) => path === "/api/delays",
    write: ({ networkUs, diskUs }) => [encodeNumber(networkUs), encodeNumber(diskUs)],
    read: ([networkUs, diskUs]) => ({
      path: "/api/delays",
      body: { networkUs: decodeNumber(networkUs), diskUs: decodeNumber(diskUs) },
    }),
  },
  U: {
    matches: (path) => path === "/api/experiment/unclean",
    write: () => [],
    read: (_, { topic, partition }) => ({ path: "/api/experiment/unclean", body: { topic, partition } }),
  },
  X: {
    matches: (path) => BODILESS_PATHS.includes(path),
    write: (_fields, _context, path) =>
      path === BODILESS_PATHS[0] ? [] : [encodeNumber(BODILESS_PATHS.indexOf(path))],
    read: ([index]) => ({ path: BODILESS_PATHS[decodeNumber(index || "0", BODILESS_PATHS.length - 1)], body: {} }),
  },
  I: {
    matches: (path, { key }) => path.endsWith("/config") && key === MIN_INSYNC,
    write: ({ value }) => [encodeNumber(Number(value))],
    read: ([value], { topic }) => ({
      path: `/api/topics/${topic}/config`,
      body: { key: MIN_INSYNC, value: String(decodeNumber(value)) },
    }),
  },
  N: {
    matches: (path) => path === "/api/topics",
    write: ({ partitions, replicas, name }) => [
      encodeNumber(partitions),
      encodeNumber(replicas),
      encodeText(String(name)),
    ],
    read: ([partitions, replicas, name]) => ({
      path: "/api/topics",
      body: {
        name: decodeText(name),
        partitions: decodeNullable(partitions),
        replicas: decodeNullable(replicas),
        configs: {},
      },
    }),
  },
  V: {
    matches: (path) => path === "/api/messages/send",
    write: ({ topic, partition, key, value }) => [
      encodeNumber(partition),
      ...[topic, value, ...(key === null ? [] : [key])].map((text) => encodeText(String(text))),
    ],
    read: ([partition, topic, value, key]) => ({
      path: "/api/messages/send",
      body: {
        topic: decodeText(topic),
        partition: decodeNullable(partition),
        key: key === undefined ? null : decodeText(key),
        value: decodeText(value),
      },
    }),
  },
};

/**
 * Returns the topic and partition of a command, or null if the command has no topic or encodes the
 * topic in its own fields.
 */
function commandPartition({ path, body }: Command): LinkPartition | null {
  const { topic, partition = 0, only } = body as Fields;
  if (RESET.test(path)) return (only ?? null) as LinkPartition | null;
  if (
    /^\/api\/(run|read|read-each|story\/topic|chapter|kitchen|team|payment|experiment\/(unclean|erase))$/.test(path) &&
    typeof topic === "string"
  )
    return { topic, partition: Number(partition) };
  const [, name] = /^\/api\/topics\/([^/]+)\/(?:config|delete)$/.exec(path) ?? [];
  return name === undefined ? null : { topic: decodeURIComponent(name), partition: 0 };
}

/** Returns the letter and the fields of a command, or null if links do not support the command. */
function encodeCommand({ path, body }: Command, context: LinkContext): string | null {
  const fields = body as Fields;
  const [letter, form] = Object.entries(FORMATS).find(([, each]) => each.matches(path, fields)) ?? [];
  if (letter === undefined || form === undefined) return null;
  const text = form.write(fields, context, path).join(",");
  // Reject the command if the letter's format cannot represent all of its data, because the link
  // would lose that data.
  const again = decodeCommand(letter, text, context);
  return again.path === path && isSameBody(again.body, body) ? letter + text : null;
}

function decodeCommand(letter: string, text: string, context: LinkContext): Command {
  const form = FORMATS[letter];
  if (form === undefined) throw damagedLink(`unknown action ${letter}`);
  return form.read(text.split(","), context);
}

/**
 * Returns the chapter to which the topic belongs, or null. Topics that a chapter creates with
 * `make` do not count.
 */
function findChapterByTopic(topic: string): Chapter | null {
  return findChapter(topic.replace(/^lesson-/, ""));
}

function damagedLink(why: string): LinkFailure {
  return new LinkFailure(`This link is damaged: ${why}.`);
}

function decodeNullable(text: string): number | null {
  return text === "" ? null : decodeNumber(text);
}

function decodeNumber(text: string | undefined, max: number = Number.MAX_SAFE_INTEGER): number {
  const number = /^[0-9a-z]{1,11}$/.test(text ?? "") ? Number.parseInt(text ?? "", 36) : Number.NaN;
  if (!(number <= max)) throw damagedLink(`invalid number ${JSON.stringify(text ?? "")}; the maximum is ${max}`);
  return number;
}

function computeCrc(text: string): number {
  const bytes = new TextEncoder().encode(text);
  return crc32c(bytes, 0, bytes.length);
}

function encodeText(text: string): string {
  const bytes = new TextEncoder().encode(text);
  const encoded = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return encoded.replace(/\+/g, "-").replace(/\//g, "_").replace(/=+$/, "");
}

function decodeText(encoded: string | undefined): string {
  try {
    const bytes = Uint8Array.from(atob((encoded ?? "!").replace(/-/g, "+").replace(/_/g, "/")), (each) =>
      each.charCodeAt(0),
    );
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw damagedLink(`invalid text ${JSON.stringify(encoded ?? "")}`);
  }
}

/** Returns whether two command bodies are equal. */
function isSameBody(one: unknown, other: unknown): boolean {
  const inOrder = (value: unknown): unknown =>
    typeof value === "object" && value !== null
      ? Object.entries(value)
          .map(([name, each]) => [name, inOrder(each)] as const)
          .sort(([a], [b]) => (a < b ? -1 : 1))
      : value;
  return JSON.stringify(inOrder(one)) === JSON.stringify(inOrder(other));
}
