import assert from "node:assert/strict";
import { type ClusterSecurity, securityProperties } from "../../src/cluster/security/cluster-security.ts";
import { type Running, startMain } from "./main-process.ts";
import { freePorts, NodeGroup } from "./node-group.ts";

/** Returns the unformatted nodes 1 to 3 of a site. With `security`, they have TLS, logins and ACLs. */
export async function newSite(security?: ClusterSecurity): Promise<NodeGroup> {
  const { brokers, controllers } = await freePorts(3);
  const protocol = security === undefined ? "PLAINTEXT" : "SASL_SSL";
  const propertiesOf = (at: number): Record<string, string> => ({
    ...(security && securityProperties(security, ["CLIENTS", "CONTROLLER"], "CONTROLLER")),
    "process.roles": "broker,controller",
    listeners: `CLIENTS://127.0.0.1:${brokers[at]},CONTROLLER://127.0.0.1:${controllers[at]}`,
    "listener.security.protocol.map": `CLIENTS:${protocol},CONTROLLER:${protocol}`,
    "inter.broker.listener.name": "CLIENTS",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": controllers.map((port, index) => `${index + 1}@127.0.0.1:${port}`).join(),
    "min.insync.replicas": "2",
    "transaction.state.log.num.partitions": "3",
    "group.initial.rebalance.delay.ms": "0",
  });
  return NodeGroup.make(brokers.map((port, at) => ({ id: at + 1, port, properties: propertiesOf(at) })));
}

/** A site whose nodes follow a backup, through the command line. */
export class StandbyNodes {
  readonly group: NodeGroup;
  readonly followers = new Map<number, Running>();
  private readonly place: string;
  private readonly variables: Record<string, string>;

  constructor(group: NodeGroup, place: string, variables: Record<string, string> = {}) {
    this.group = group;
    this.place = place;
    this.variables = variables;
    for (const { plan } of group.nodes) this.followers.set(plan.id, this.start("follow", plan.id));
  }

  /** Kills a node's `follow`, which must still be running, and starts it again. */
  async restart(id: number): Promise<void> {
    await killRunning(this.followers.get(id) as Running);
    this.followers.set(id, this.start("follow", id));
  }

  /** Promotes all nodes at once, and starts them. Returns the time of the moment. */
  async promote(...options: string[]): Promise<number> {
    const times = [...this.followers].map(async ([id, follower]) => {
      const { code, stdout, stderr } = await this.start("promote", id, ...options).ended;
      assert.equal(code, 0, stderr);
      const followed = await follower.ended;
      assert.equal(followed.code, 0, followed.stderr);
      return JSON.parse(stdout).takenAt as number;
    });
    const [takenAt, ...others] = new Set(await Promise.all(times));
    assert.deepEqual(others, []);
    await this.group.start();
    return takenAt;
  }

  async end(): Promise<void> {
    for (const { child, ended } of this.followers.values()) if (child.kill("SIGKILL")) await ended;
    await this.group.end();
  }

  private start(command: string, id: number, ...options: string[]): Running {
    const { configFile } = this.group.node(id).plan;
    return startMain(["backup", command, this.place, "--config", configFile, "--json", ...options], this.variables);
  }
}

/** Kills a command. Throws if it has ended by itself. */
export async function killRunning({ child, ended }: Running): Promise<void> {
  const wasRunning = child.kill("SIGKILL");
  const { stderr } = await ended;
  assert.ok(wasRunning, `${child.spawnargs.slice(2, 4).join(" ")} has exited: ${stderr}`);
}
