import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import type { TestContext } from "node:test";
import type { ClusterStatus, RecoveryReport } from "../../src/admin/reports.ts";
import { engine } from "./cluster.ts";
import { type Outcome, startMain } from "./main-process.ts";
import { freePorts, NodeGroup, type NodeSpec } from "./node-group.ts";

export const skip = engine === "holdfast" ? false : "needs Holdfast's own commands";

/** Combined brokers and controllers, and the command line for them. */
export class Nodes {
  readonly group: NodeGroup;
  readonly httpPorts: readonly number[];
  readonly controllerPorts: readonly number[];

  private constructor(group: NodeGroup, httpPorts: readonly number[], controllerPorts: readonly number[]) {
    this.group = group;
    this.httpPorts = httpPorts;
    this.controllerPorts = controllerPorts;
  }

  /** Creates the nodes 1 to `count`, without formatting them. They end with the test. */
  static async make(context: TestContext, count: number, quorum: "static" | "dynamic" = "static"): Promise<Nodes> {
    const ports = await freePorts(count);
    const addresses = ports.controllers.map((port) => `127.0.0.1:${port}`);
    const voters: Record<string, string> =
      quorum === "static"
        ? { "controller.quorum.voters": addresses.map((address, index) => `${index + 1}@${address}`).join(",") }
        : { "controller.quorum.bootstrap.servers": addresses.join(","), "controller.quorum.auto.join.enable": "true" };
    const specs = ports.brokers.map(
      (port, index): NodeSpec => ({
        id: index + 1,
        port,
        properties: {
          ...voters,
          "process.roles": "broker,controller",
          "controller.listener.names": "CONTROLLER",
          listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://${addresses[index]}`,
          "http.listeners": `127.0.0.1:${ports.http[index]}`,
        },
      }),
    );
    const group = await NodeGroup.make(specs);
    context.after(() => group.end());
    return new Nodes(group, ports.http, ports.controllers);
  }

  dataDir(id: number): string {
    return this.group.node(id).plan.dataDir;
  }

  config(id: number): string {
    return this.group.node(id).plan.configFile;
  }

  async formatAndStart(ids: readonly number[], ...options: string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.group.format(id, ...options)));
    await Promise.all(ids.map((id) => this.group.node(id).start()));
  }

  /** Runs a command against the running cluster. */
  run(args: readonly string[], input = ""): Promise<Outcome> {
    return startMain([...args, "--bootstrap-server", this.group.bootstrapServers], {}, input).ended;
  }

  async out(args: readonly string[], input = ""): Promise<string> {
    return succeeded(await this.run(args, input));
  }

  async status(): Promise<ClusterStatus> {
    return JSON.parse(await this.out(["status", "--json"]));
  }

  async survey(): Promise<RecoveryReport> {
    return JSON.parse((await this.run(["recover", "--dry-run", "--json"])).stdout);
  }

  /** Sends values in one run of `produce`. */
  async produce(topic: string, values: readonly string[]): Promise<void> {
    await this.out(["produce", topic], `${values.join("\n")}\n`);
  }

  async values(topic: string): Promise<string[]> {
    return (await this.out(["consume", topic, "--from-beginning"])).split("\n").slice(0, -1);
  }

  async metric(id: number, name: string): Promise<number> {
    const text = await (await fetch(`http://127.0.0.1:${this.httpPorts[id - 1]}/metrics`)).text();
    return Number(new RegExp(`^${name} (\\S+)$`, "m").exec(text)?.[1]);
  }
}

/** Asserts that a command succeeded, and returns its standard output. */
export function succeeded({ code, stdout, stderr }: Outcome): string {
  assert.equal(code, 0, `${stdout}${stderr}`);
  return stdout;
}

/** Changes one bit at the first place where a file contains `text`. */
export function flipBitIn(file: string, text: string): void {
  const bytes = readFileSync(file);
  const at = bytes.indexOf(text);
  assert.ok(at >= 0, `${file} does not contain ${text}`);
  bytes[at] ^= 1;
  writeFileSync(file, bytes);
}

export const FIRST_SEGMENT = "00000000000000000000.log";
