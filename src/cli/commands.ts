import type { Command } from "commander";

/**
 * Loaders for the commands. To keep startup fast, a command's module is loaded only when the
 * command is used or when the help lists all commands.
 */
export const COMMANDS: Record<string, () => Promise<{ define(): Command }>> = {
  up: () => import("./up.js"),
  serve: () => import("./serve.js"),
  format: () => import("./format.js"),
  stop: () => import("./stop.js"),
  exec: () => import("./exec.js"),
  console: () => import("./console.js"),
  topic: () => import("./topic.js"),
  group: () => import("./group.js"),
  transaction: () => import("./transaction.js"),
  config: () => import("./config.js"),
  acl: () => import("./acl.js"),
  user: () => import("./user.js"),
  quota: () => import("./quota.js"),
  produce: () => import("./produce.js"),
  consume: () => import("./consume.js"),
  events: () => import("./events.js"),
  trace: () => import("./trace.js"),
  why: () => import("./why.js"),
  snapshot: () => import("./snapshot.js"),
  time: () => import("./time.js"),
  status: () => import("./status.js"),
  recover: () => import("./recover.js"),
  fault: () => import("./fault.js"),
  env: () => import("./env.js"),
  doctor: () => import("./doctor.js"),
  completion: () => import("./completion.js"),
};
