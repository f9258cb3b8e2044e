import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import type { BrokerCommand } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import type { Event, Step } from "../history.ts";
import type { Site } from "../sites/site.ts";
import type { Library } from "./libraries.ts";
import type { ClientSettings } from "./settings.ts";

export const PARTITIONS = 3;
export const CLIENT_TIMEOUT_MS = 6_000;
/** Value of a record that the next one overwrites. The history omits drafts, because compaction may remove them. */
export const DRAFT = "draft";
const NUMBERS_PER_START = 10_000_000;

/** Runs one client program for each library, and collects their events. */
export class Load {
  readonly events: Event[] = [];
  readonly libraries: readonly Library[];
  readonly topics: readonly string[];
  /** Names of the libraries whose programs have exited by themselves, as librdkafka's does after a lost record. */
  readonly crashed = new Set<string>();
  sendsDrafts = false;
  paddingBytes = 0;
  private readonly cluster: LocalCluster;
  private readonly onProblem: (text: string) => void;
  private readonly children = new Set<ChildProcess>();
  private starts = 0;

  constructor(cluster: LocalCluster, libraries: readonly Library[], onProblem: (text: string) => void) {
    this.cluster = cluster;
    this.libraries = libraries;
    this.topics = libraries.map(({ name }) => name);
    this.onProblem = onProblem;
  }

  start(site: Site): void {
    const firstNumber = NUMBERS_PER_START * this.starts++;
    const common = {
      ...site.clientAccess,
      paddingBytes: this.paddingBytes,
      topics: this.topics,
      partitions: PARTITIONS,
      firstNumber,
      timeoutMs: CLIENT_TIMEOUT_MS,
    };
    const draft = this.sendsDrafts ? DRAFT : null;
    for (const { name, command } of this.libraries)
      this.startProgram(name, site.place("clients", command), { ...common, draft, topic: name });
  }

  /** Adds a step that this process took. */
  record(client: string, step: Step): void {
    this.events.push({ at: Date.now(), client, ...step });
  }

  /** Makes the producers finish their work. Each then reports "stopped". */
  stopProducers(): void {
    for (const child of this.children) child.stdin?.write("stop\n");
  }

  signal(signal: NodeJS.Signals): void {
    for (const child of this.children) child.kill(signal);
  }

  /** Kills the programs. Resolves once all their events have arrived. */
  async kill(): Promise<void> {
    const closed = [...this.children].map((child) => once(child, "close"));
    this.signal("SIGKILL");
    this.children.clear();
    await Promise.all(closed);
  }

  private startProgram(name: string, command: BrokerCommand, settings: ClientSettings): void {
    const { guardian, plan } = this.cluster;
    const { file, args, pipe } = guardian.guard(command.file, [...command.args, JSON.stringify(settings)]);
    const log = openSync(join(plan.directory, "logs", `${name}.log`), "a");
    const env = { ...process.env, ...command.env };
    const child = spawn(file, args, { env, detached: true, stdio: ["pipe", "pipe", log, pipe] });
    closeSync(log);
    this.children.add(child);
    let partialLine = "";
    child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      const lines = (partialLine + text).split("\n");
      partialLine = lines.pop() ?? "";
      for (const event of lines.map((line) => JSON.parse(line) as Event))
        if (event.type !== "read" || event.value !== DRAFT) this.events.push(event);
    });
    const onError = (error: Error): void => this.onProblem(`The ${name} program failed: ${error.message}`);
    child.on("error", onError).stdin?.on("error", onError);
    child.once("close", (code, signal) => {
      if (child.pid !== undefined) guardian.forget(child.pid);
      if (!this.children.delete(child)) return;
      this.crashed.add(name);
      this.onProblem(`The ${name} program exited with ${signal ?? `code ${code}`}.`);
    });
  }
}
