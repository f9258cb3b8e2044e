import type { Command, OptionValues } from "commander";

/** What the choice of a cluster needs to know about the running command. It travels with the command's options. */
export interface CommandRun {
  /** The command's words, such as "topic create". */
  readonly name: string;
  /** What the command changes; null if it only reads. */
  readonly changes: "cluster" | "registry" | null;
  /** The variables that have set options, by the options' keys. */
  readonly variables: Readonly<Record<string, string>>;
  /** Whether the command has already said which cluster it uses. */
  isAnnounced: boolean;
}

/** A command that is not listed as reading counts as a change, so that `read.only` also holds for a new one. */
const READING_VERBS = ["list", "describe", "show", "get", "check", "export", "copies", "save"];
const READING_COMMANDS = [
  "status",
  "doctor",
  "env",
  "events",
  "why",
  "console",
  "export",
  "backup create",
  "backup run",
];
/** Commands that change something only with one of these options. */
const CHANGING_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  consume: ["group", "share"],
  trace: ["send"],
  "broker moves": ["throttle", "cancel", "wait"],
  "schema compatibility": ["set"],
};

/** Adds the `CommandRun` to the options of a command that is about to run. */
export function describeRun(command: Command, name: string): void {
  const fromEnvironment = command.options.filter(
    (each) => command.getOptionValueSource(each.attributeName()) === "env",
  );
  const target = name.startsWith("schema ") ? "registry" : "cluster";
  command.setOptionValue("run", {
    name,
    changes: isChange(name, command.opts()) ? target : null,
    variables: Object.fromEntries(fromEnvironment.map((each) => [each.attributeName(), each.envVar ?? ""])),
    isAnnounced: false,
  } satisfies CommandRun);
}

function isChange(name: string, options: OptionValues): boolean {
  if (name === "apply" && options.check) return false;
  if (options.dryRun || READING_COMMANDS.includes(name) || READING_VERBS.includes(name.split(" ")[1])) return false;
  return CHANGING_OPTIONS[name]?.some((key) => options[key] !== undefined) ?? true;
}
