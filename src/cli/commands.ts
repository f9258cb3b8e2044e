import type { Command } from "commander";

type Loader = () => Promise<{ define(): Command }>;

/** The commands by task, in the order of `--help`. */
export const SECTIONS: Record<string, Record<string, readonly [summary: string, load: Loader]>> = {
  Everyday: {
    up: ["start three brokers and a console", () => import("./commands/up.ts")],
    status: ["show what is wrong, and what to do next", () => import("./commands/status.ts")],
    topic: ["list, create, change and delete topics", () => import("./commands/topic.ts")],
    produce: ["send records (messages) to a topic", () => import("./commands/produce.ts")],
    consume: ["read and search records", () => import("./commands/consume.ts")],
    group: ["show how far behind consumers are, or make them read again", () => import("./commands/group.ts")],
    console: ["open a console for any Kafka cluster", () => import("./commands/console.ts")],
    stop: ["stop the cluster that `up` runs", () => import("./commands/stop.ts")],
  },
  "Find out what happened": {
    why: ["explain why a group has not received a record", () => import("./commands/why.ts")],
    trace: ["show which replicas have a record", () => import("./commands/trace.ts")],
    events: ["follow records, replicas and leaders live", () => import("./commands/events.ts")],
    dlq: ["list dead letters, and send them back", () => import("./dead-letters/command.ts")],
    transaction: ["list, inspect and abort transactions", () => import("./commands/transaction.ts")],
  },
  "Test your programs": {
    exec: ["run a command with its own cluster", () => import("./commands/exec.ts")],
    chaos: ["find out whether a program loses records", () => import("./chaos/command.ts")],
    fault: ["kill, pause, cut off and repair brokers", () => import("./commands/fault.ts")],
    snapshot: ["save and restore a cluster's data", () => import("./commands/snapshot.ts")],
    time: ["skip time", () => import("./commands/time.ts")],
    env: ["print the cluster's address for a shell", () => import("./commands/env.ts")],
    control: ["control clusters with JSON-RPC", () => import("./commands/control.ts")],
  },
  Configure: {
    apply: ["make a cluster match a file of topics, ACLs and quotas", () => import("./apply/apply-command.ts")],
    export: ["print a cluster as such a file", () => import("./apply/export-command.ts")],
    config: ["read and change configs", () => import("./commands/config.ts")],
    schema: ["list, register and check schemas", () => import("./schemas/schema-command.ts")],
    user: ["manage users that log in with SCRAM", () => import("./commands/user.ts")],
    acl: ["manage access control lists", () => import("./commands/acl.ts")],
    quota: ["limit how much clients may use", () => import("./commands/quota.ts")],
    completion: ["print a completion script for a shell", () => import("./commands/completion.ts")],
  },
  "Run in production": {
    doctor: ["check a machine, a cluster, or a move from Kafka", () => import("./commands/doctor.ts")],
    format: ["format the log directories of one node", () => import("./commands/format.ts")],
    serve: ["run one node with a server.properties file", () => import("./commands/serve.ts")],
    broker: ["list, balance, drain and remove brokers", () => import("./commands/broker.ts")],
  },
  "Protect and recover data": {
    undo: ["bring back deleted topics and records", () => import("./undo/command.ts")],
    backup: ["back up a running cluster, and restore it", () => import("./backup/command.ts")],
    retention: ["show which old records would be deleted, or pause that", () => import("./retention/command.ts")],
    recover: ["recover what is left after damage", () => import("./commands/recover.ts")],
  },
};

/** The commands that users mean by other words. The parser would only suggest a similar spelling. */
export const MEANINGS: Readonly<Record<string, readonly string[]>> = {
  up: ["start", "run"],
  stop: ["down"],
  status: ["health"],
  console: ["ui", "gui", "web", "dashboard"],
  "topic create": ["create"],
  "topic delete": ["delete"],
  "topic describe": ["describe"],
  "topic list": ["list", "ls"],
  produce: ["send", "publish", "write"],
  consume: ["read", "tail"],
  "consume TOPIC --from-beginning --contains TEXT": ["search", "find", "grep"],
  "group list": ["lag", "offsets", "consumers"],
  "group reset": ["reset", "rewind"],
  "fault kill": ["kill", "crash"],
  "fault restart": ["restart"],
  "fault pause": ["pause"],
  "fault heal": ["heal"],
};

/**
 * Loaders for the commands. To keep startup fast, a command's module is loaded only when the
 * command is used.
 */
export const COMMANDS: Record<string, Loader> = Object.fromEntries(
  Object.values(SECTIONS).flatMap((commands) => Object.entries(commands).map(([name, [, load]]) => [name, load])),
);
