import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { repositoryRoot } from "../../test/support/repository.ts";
import type { MetricsLogin } from "../sites/site.ts";
import type { Sighting } from "./signs.ts";

const SCRAPE_SECONDS = 2;
const EVALUATION_SECONDS = 1;
/** Replaces every `for` of the rules. It still takes three scrapes in a row to fire. */
const FOR_SECONDS = 2 * SCRAPE_SECONDS;
/** Time after which a lasting condition has fired its alert, in ms. */
export const FIRING_MS = 1000 * (SCRAPE_SECONDS + FOR_SECONDS + 2 * EVALUATION_SECONDS);

export function hasPrometheus(): boolean {
  return spawnSync("prometheus", ["--version"]).status === 0;
}

interface Series {
  readonly metric: Readonly<Record<string, string | undefined>>;
}

/** A Prometheus with the configuration and the rules of deploy/. Only their targets and durations are replaced. */
export class Prometheus {
  private readonly child: ChildProcess;
  private readonly closed: Promise<unknown>;
  /** Node ids by the address of their metrics. */
  private readonly nodes: ReadonlyMap<string, number>;
  /** Resolves once the server listens. */
  private readonly address: Promise<string>;

  constructor({ brokers, plan, guardian }: LocalCluster, host: string, login: MetricsLogin | null) {
    this.nodes = new Map(brokers.map(({ plan }) => [`${host}:${plan.httpPort}`, plan.id]));
    const folder = join(plan.directory, "prometheus");
    const deployed = (name: string): string => readFileSync(join(repositoryRoot(), "deploy", name), "utf8");
    const config = deployed("prometheus.yml")
      .replace(/ *# For a cluster without logins, remove the rest.*/s, (rest) => (login === null ? "" : rest))
      .replace(/(scrape_interval:) .*/, `$1 ${SCRAPE_SECONDS}s`)
      .replace(/(evaluation_interval:) .*/, `$1 ${EVALUATION_SECONDS}s`)
      .replace(/(targets:) .*/g, `$1 ${JSON.stringify([...this.nodes.keys()])}`);
    const rules = deployed("alerts.yml")
      .replace(/^( +for:) .*/gm, `$1 ${FOR_SECONDS}s`)
      .replace(/\[\d+[mh]\]/g, `[${3 * SCRAPE_SECONDS}s]`);
    mkdirSync(folder);
    writeFileSync(join(folder, "prometheus.yml"), config);
    writeFileSync(join(folder, "alerts.yml"), rules);
    if (login !== null) {
      writeFileSync(join(folder, "holdfast-ca.pem"), login.authority);
      writeFileSync(join(folder, "holdfast-metrics-token"), login.token, { mode: 0o600 });
    }
    const options = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", `--web.listen-address=${host}:0`];
    const { file, args, pipe } = guardian.guard("prometheus", options);
    this.child = spawn(file, args, { cwd: folder, detached: true, stdio: ["ignore", "ignore", "pipe", pipe] });
    const { pid } = this.child;
    this.closed = once(this.child, "close").then(() => pid !== undefined && guardian.forget(pid));
    this.address = new Promise((resolve, reject) => {
      let log = "";
      this.child.stderr?.setEncoding("utf8").on("data", (text: string) => {
        log += text;
        const address = /"Listening on".* address=(\S+)\s/.exec(log)?.[1];
        if (address !== undefined && log.includes("Server is ready")) resolve(address);
      });
      this.closed.then(() => reject(new Error(`Prometheus did not start:\n${log}`)), reject);
    });
    // Each query reports a failed start, but the scenario may end before the first.
    void Promise.allSettled([this.address]);
  }

  /** Returns the firing alerts. */
  async alerts(): Promise<Sighting[]> {
    return (await this.query('ALERTS{alertstate="firing"}')).map(({ metric }) => ({
      source: "alerts",
      name: metric.alertname ?? "",
      node: metric.node_id === undefined ? (this.nodes.get(metric.instance ?? "") ?? null) : Number(metric.node_id),
    }));
  }

  /** Returns whether every node is scraped, and no alert is about to fire. */
  async isSettled(tolerated: readonly string[]): Promise<boolean> {
    const [up, alerts] = await Promise.all([this.query("up == 1"), this.query("ALERTS")]);
    return up.length === this.nodes.size && alerts.every(({ metric }) => tolerated.includes(metric.alertname ?? ""));
  }

  async stop(): Promise<void> {
    this.child.kill("SIGKILL");
    await this.closed;
  }

  private async query(expression: string): Promise<readonly Series[]> {
    const response = await fetch(`http://${await this.address}/api/v1/query?query=${encodeURIComponent(expression)}`);
    if (!response.ok) throw new Error(`Prometheus responds with ${response.status}: ${await response.text()}`);
    return ((await response.json()) as { data: { result: Series[] } }).data.result;
  }
}
