// Decides what a command in a service's script does to the cluster.
import { parseArgs } from "node:util";
import { isTopicName } from "../../admin/topics/topic-spec.ts";
import type { SeedTopic } from "../seed/seed-file.ts";
import type { Step } from "./script-steps.ts";
import { isComputed } from "./shell-words.ts";

/** Programs that wait, print, or do what a local cluster does itself. */
const HARMLESS =
  /^(echo|printf|sleep|wait|fg|set|unset|trap|shift|exit|return|break|continue|true|false|:|\[+|test|cat|tail|head|e?grep|awk|cut|tr|wc|sort|seq|expr|date|ls|pwd|hostname|mkdir|touch|chmod|chown|nc|ping|[cd]?ub|(ba)?sh|zookeeper-server-start|kafka-(broker-api-versions|cluster|metadata-quorum|storage))$/;
const ONLY_READS =
  /^(kafka-\S+ .*--(list|describe|version)|rpk .*\b(list|ls|describe|info|health|status|metadata)|k(afka)?cat .*-L)\b/;
const STARTS_SERVER =
  /server-start|\bredpanda start\b|\/(docker|kafka)\/(run|launch)\b|start-kafka|entrypoint\.sh \/run\.sh|\bkafka\.Kafka\b|^(holdfast )?serve\b/;
const ADDRESS_OPTION = /^--?(bootstrap-servers?|zookeeper|brokers|broker-list|authorizer-properties|api-urls|X)(=|$)/;
const LOGIN_OPTION = /^--?(command-config|zk-tls-config-file)(=|$)/;
const MAX_SHOWN_LENGTH = 200;

type User = readonly [name: string, password: string, mechanism?: string];

export interface Effect {
  readonly topics?: readonly SeedTopic[];
  /** A property of a Redpanda cluster, which applies from the start. */
  readonly setting?: readonly [string, string];
  readonly users?: readonly User[];
  /** A command for the image's version of one of Kafka's tools, without an address. */
  readonly tool?: readonly string[];
}

/** Returns the step's effect, which may be empty, or the reason why it does not carry over. */
export function effectOf(step: Step): Effect | string {
  const { program, output = "" } = step;
  const { rest } = splitAddresses(step);
  const line = [program, ...rest].join(" ");
  const users = usersIn(line);
  const isTool = /^kafka-(topics|configs|acls)$/.test(program);
  if (users.length > 0 && !isComputed(users.join(" "))) return { users };
  if (/(server|kafka)\.properties|jaas/.test(output)) return `it writes ${output.replace(/.*>/, "")}`;
  const isHarmless = HARMLESS.test(program) && !/--(create|add-scram)\b/.test(line);
  if (isHarmless || (ONLY_READS.test(line) && !rest.includes("--create")) || startsServer(step)) return {};
  if (!isTool && !/^rpk (topic create|(security )?acl create|cluster config set) /.test(line)) return "";
  const computed = rest.find(isComputed);
  if (computed !== undefined) return `only a shell can tell what ${withoutSecrets(computed)} is`;
  if (!isTool) return rpkEffect(rest);
  const isPlainTopic =
    program === "kafka-topics" && /(^| )--?create\b/.test(line) && !line.includes("--replica-assignment");
  return isPlainTopic
    ? topicsOf(
        rest.map((word) => word.replace(/^-(?=[a-z]{2})/, "--")),
        false,
      )
    : { tool: [program, ...rest] };
}

function rpkEffect(words: readonly string[]): Effect | string {
  if (words[0] === "topic") return topicsOf(words.slice(2), true);
  if (words[0] === "cluster") {
    const [name, value = words[4] ?? ""] = words[3].split(/=(.*)/s, 2);
    return { setting: [`redpanda.${name}`, value] };
  }
  // The options for ACLs are those of kafka-acls, but take lists, and principals without a type.
  const options = [...words.join(" ").matchAll(/--([\w-]+)(?:[= ](?!--)(\S+))?/g)].flatMap(([, name, list]) => {
    if (/^(user|password|sasl-mechanism)$/.test(name)) return [];
    const values = list
      ?.split(",")
      .map((each) => (name.endsWith("principal") && !each.includes(":") ? `User:${each}` : each));
    return values?.flatMap((each) => [`--${name}`, each]) ?? `--${name}`;
  });
  return { tool: ["kafka-acls", "--add", ...options] };
}

export function startsServer({ program, words }: Step): boolean {
  return !HARMLESS.test(program) && STARTS_SERVER.test(words.slice(0, 3).join(" "));
}

/** Separates the addresses of the cluster that a step is for from its other arguments, and drops its login. */
export function splitAddresses({ words }: Step): { addresses: string; rest: string[] } {
  const [addresses, rest]: string[][] = [[], []];
  for (let at = 1; at < words.length; at++) {
    const [address, login] = [ADDRESS_OPTION, LOGIN_OPTION].map((option) => option.test(words[at]));
    if (!address && !login) rest.push(words[at]);
    else if (!words[at].includes("=")) at++;
    if (address && !/^(user|pass|sasl\.\w+|tls\.\w+)=/.test(words[at] ?? ""))
      addresses.push(words[at]?.replace(/.*=/, "") ?? "");
  }
  return { addresses: addresses.join(), rest: rest.filter((word) => word.trim() !== "") };
}

/** Returns a command for a message. */
export function showCommand(words: readonly string[]): string {
  const text = withoutSecrets(words.join(" ").replace(/\s+/g, " "));
  return `\`${text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}…` : text}\``;
}

function withoutSecrets(text: string): string {
  return text.replace(
    /((?:pass(?:word)?|secret|user_\w+|Bearer|Basic|user create .*-p| -u)["']?[=: ]+)[^\s,\]]+/gi,
    "$1…",
  );
}

/** Returns the users of `kafka-storage --add-scram`, of `kafka-configs` and of `rpk`. */
function usersIn(line: string): User[] {
  const [, name, options] = /^rpk (?:acl|security) user create (\S+)(.*)/.exec(line) ?? [];
  if (name !== undefined) {
    const password = (/ (?:-p|--new-password)[= ](\S+)/.exec(options) ?? / --password[= ](\S+)/.exec(options))?.[1];
    return password === undefined ? [] : [[name, password]];
  }
  if (!/\bkafka-(storage|configs)\b/.test(line)) return [];
  return [...line.matchAll(/(SCRAM-SHA-\d+)=\[([^\]]*)\]/g)].flatMap(([, mechanism, list]): User[] => {
    const field = (key: string): string | undefined => new RegExp(`(?:^|,) *${key}="?([^,"]+)`).exec(list)?.[1];
    const [user, password] = [field("name") ?? /--(?:entity-name|user)[= ](\S+)/.exec(line)?.[1], field("password")];
    return user === undefined || password === undefined ? [] : [[user, password, mechanism]];
  });
}

const TEXT = { type: "string", multiple: true } as const;
const FLAG = { type: "boolean" } as const;
const TOPIC_OPTIONS = {
  ...{ create: FLAG, "if-not-exists": FLAG, force: FLAG, topic: TEXT, "replication-factor": TEXT, config: TEXT },
  ...{
    partitions: { ...TEXT, short: "p" },
    replicas: { ...TEXT, short: "r" },
    "topic-config": { ...TEXT, short: "c" },
  },
  ...{ user: TEXT, password: TEXT, "sasl-mechanism": TEXT },
};

function topicsOf(args: string[], isRpk: boolean): Effect | string {
  const { values, positionals } = parseArgs({ args, options: TOPIC_OPTIONS, strict: false });
  const all = (...names: string[]): string[] => names.flatMap((name) => values[name] ?? []).map(String);
  const names = isRpk ? positionals : all("topic");
  const counts = [all("partitions"), all("replication-factor", "replicas")];
  const configs = all(isRpk ? "topic-config" : "config");
  const [unknown] = [
    ...Object.keys(values).flatMap((name) => (Object.hasOwn(TOPIC_OPTIONS, name) ? [] : `--${name}`)),
    ...(isRpk ? [] : [...positionals, ...names.slice(1)]),
    ...names.filter((name) => !isTopicName(name)),
    ...counts.flat().filter((count) => !/^([1-9]\d{0,4}|-1)$/.test(count)),
    ...configs.filter((entry) => !entry.includes("=")),
  ];
  if (unknown !== undefined) return `the word ${unknown} is not understood`;
  if (names.length === 0) return "it names no topic";
  const [partitions, replicationFactor] = counts.map(([count = "-1"]) => (count === "-1" ? null : Number(count)));
  const shape = {
    partitions,
    replicationFactor,
    configs: Object.fromEntries(configs.map((each) => each.split(/=(.*)/s, 2))),
  };
  return { topics: names.map((name) => ({ name, ...shape, records: [] })) };
}
