import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { repositoryRoot } from "../support/repository.ts";
import type { KubernetesNode } from "./node.ts";

export const CHART = join(repositoryRoot(), "deploy", "helm", "holdfast");
const TIMEOUT_MS = 600_000;
export const TIMEOUT = `--timeout=${TIMEOUT_MS}ms`;

/** Waits for a condition. It is checked rarely, because most checks start a program. */
export async function eventually(what: string, condition: () => Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + TIMEOUT_MS; !(await condition()); await setTimeout(3000))
    assert.ok(Date.now() < deadline, `timed out: ${what}`);
}

/** A release of the chart. Its name must contain "holdfast", so that its objects have the same. */
export class Release {
  readonly node: KubernetesNode;
  readonly name: string;
  /** The option that selects the brokers' pods. */
  readonly brokers: string;

  constructor(node: KubernetesNode, name: string) {
    this.node = node;
    this.name = name;
    this.brokers = `--selector=app.kubernetes.io/instance=${name},app.kubernetes.io/component=broker`;
  }

  /** Installs or upgrades with exactly these values, and waits for the rollout. */
  async apply(command: "install" | "upgrade", values: object | string, ...args: string[]): Promise<void> {
    await this.helm(command, CHART, "--values", this.node.save("values.yaml", values), "--wait", ...args);
  }

  /** Returns the reason why the hook refuses an upgrade to these values. */
  async refusal(values: object): Promise<string> {
    await assert.rejects(this.apply("upgrade", values), /pre-upgrade/);
    return this.node.run("kubectl", "logs", `job/${this.name}-prepare`);
  }

  helm(command: string, ...args: string[]): Promise<string> {
    return this.node.run("helm", command, this.name, ...args, TIMEOUT);
  }

  /** Runs a command of Holdfast in the first pod. */
  holdfast(...args: string[]): Promise<string> {
    return this.node.run("kubectl", "exec", `${this.name}-0`, "--", "holdfast", ...args);
  }

  /** Returns a field of each broker's pod. */
  async pods(path: string): Promise<string[]> {
    return (await this.node.run("kubectl", "get", "pods", this.brokers, `--output=jsonpath={.items[*]${path}}`)).split(
      " ",
    );
  }

  async readyPods(): Promise<number> {
    return (await this.pods(".status.containerStatuses[0].ready")).filter((ready) => ready === "true").length;
  }

  /** Saves the entries of a generated Secret as files in the node's folder, and returns them. */
  async saveSecret(kind: "auth" | "tls"): Promise<Record<string, string>> {
    const { data } = JSON.parse(await this.node.run("kubectl", "get", `secret/${this.name}-${kind}`, "--output=json"));
    const entries = Object.entries<string>(data).map(([key, value]) => [key, atob(value)]);
    for (const [key, text] of entries) this.node.save(key, text);
    return Object.fromEntries(entries);
  }

  /** Returns librdkafka's settings for the user admin. */
  async clientSettings(): Promise<Record<string, string>> {
    return {
      "bootstrap.servers": `${this.name}:9092`,
      "security.protocol": "SASL_SSL",
      "ssl.ca.pem": (await this.saveSecret("tls"))["ca.crt"],
      "sasl.mechanism": "PLAIN",
      "sasl.username": "admin",
      "sasl.password": (await this.saveSecret("auth"))["admin-password"],
    };
  }

  async kcat(...args: string[]): Promise<string> {
    const settings = Object.entries(await this.clientSettings()).flatMap((entry) => ["-X", entry.join("=")]);
    return this.node.run("timeout", "300", "kcat", ...settings, "-m", "120", ...args);
  }
}
