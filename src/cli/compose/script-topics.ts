// Finds the topics that a service's script creates. The script is never run, because it was written for a container.
import { isTopicName } from "../../admin/topics/topic-spec.js";
import type { SeedTopic } from "../../embedded/seed/seed-file.js";
import type { Variables } from "./interpolation.js";

const LOOP = /\bfor (\w+) in ([^;\n]*)[;\n]\s*do\b([\s\S]*?)(?<=[;\n]\s*)done\b/g;
const CREATES = /\s--create\b|\btopic create\b/;

/** Returns the topics of `kafka-topics --create`, and the commands that create a topic in any other way. */
export function scriptTopics(script: string, environment: Variables): { topics: SeedTopic[]; unread: string[] } {
  const plain = script.replace(/^\s*#.*/gm, "").replace(/\\\n|\n(?=\s*--)/g, " ");
  const unrolled = substitute(plain, environment)
    .replace(/\\?["']/g, "")
    .replace(LOOP, (_, name: string, words: string, body: string) => {
      if (/[$`]/.test(words)) return body;
      return words
        .trim()
        .split(/\s+/)
        .map((word) => substitute(body, { [name]: word }))
        .join("\n");
    });
  const commands = unrolled.split(/[;\n&|]|(?=kafka-topics)/).filter((command) => CREATES.test(command));
  return {
    topics: commands.flatMap((command) => topicOf(command) ?? []),
    unread: commands.filter((command) => topicOf(command) === null).map((command) => command.trim()),
  };
}

function topicOf(command: string): SeedTopic | null {
  const values = (option: string): string[] =>
    [...command.matchAll(new RegExp(`--${option}(?:=|\\s+)([^\\s)]+)`, "g"))].map(([, value]) => value);
  const [name = ""] = values("topic");
  const [partitions, replicationFactor] = ["partitions", "replication-factor"].map(
    (option) => values(option).map(Number).at(0) ?? null,
  );
  const configs = values("config").map((entry) => entry.split(/=(.*)/, 2));
  const isLiteral =
    [partitions, replicationFactor].every((count) => count === null || (Number.isInteger(count) && count > 0)) &&
    configs.every(([, value = "$"]) => !value.includes("$"));
  if (!isTopicName(name) || !isLiteral || values("replica-assignment").length > 0) return null;
  return { name, partitions, replicationFactor, configs: Object.fromEntries(configs), records: [] };
}

function substitute(text: string, variables: Variables): string {
  return text.replace(/\$(?:(\w+)|\{(\w+)\})/g, (all, bare, braced) => variables[bare ?? braced] ?? all);
}
