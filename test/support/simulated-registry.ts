import assert from "node:assert/strict";
import type { BrokerScope } from "../../src/core/server/front/scope.js";
import { ALL_RIGHTS } from "../../src/registry/api/call.js";
import { BatchValidator } from "../../src/registry/batch-validator.js";
import { Registry } from "../../src/registry/registry.js";
import { SimulatedCluster, type SimulatedClusterOptions } from "../sim/simulated-cluster.js";

export interface Reply {
  readonly status: number;
  readonly json: { id: number; version: number; schema: string; error_code: number; message: string };
}

/** Simulated brokers, each with its schema registry. */
export class SimulatedRegistry extends SimulatedCluster {
  private readonly registries = new Map<number, Registry>();

  constructor(options: SimulatedClusterOptions = {}) {
    const replicas = {
      "offsets.topic.replication.factor": String(options.nodes ?? 3),
      "offsets.topic.num.partitions": "1",
    };
    super({ ...options, properties: { ...replicas, "holdfast.ack.after": "fsync", ...options.properties } });
    this.startAll();
    this.untilReady();
  }

  override start(id: number): void {
    super.start(id);
    const scope = this.node(id).brokerScope as BrokerScope;
    const registry = new Registry(scope);
    const batches = new BatchValidator(scope, registry);
    scope.services.schemaChecks.validator = (...args) => batches.validate(...args);
    this.registries.set(id, registry);
  }

  /** Sends a request such as "GET /subjects" to a broker, without waiting. A killed broker never replies. */
  send(id: number, line: string, body: object | undefined, onReply: (reply: Reply) => void): void {
    const registry = this.registries.get(id) as Registry;
    const [method, url] = line.split(" ");
    const task = registry.handle({ method, url, body: JSON.stringify(body) ?? "", rights: ALL_RIGHTS });
    this.runOn(id, () =>
      registry.start(task, ({ status, body }) => onReply({ status, json: JSON.parse(body || "null") })),
    );
  }

  ask(id: number, line: string, body?: object): Reply {
    const replies: Reply[] = [];
    this.send(id, line, body, (reply) => replies.push(reply));
    this.until(() => replies.length > 0, 30_000, line);
    return replies[0];
  }

  /** Like `ask`, for a request that must succeed. */
  ok(id: number, line: string, body?: object): Reply["json"] {
    const { status, json } = this.ask(id, line, body);
    assert.equal(status, 200, `${line}: ${json?.message}`);
    return json;
  }

  /** Returns the leader of `_schemas` as the broker sees it. */
  leader(seenBy = this.running()[0]): number {
    return this.node(seenBy).image?.topics.byName.get("_schemas")?.partitions[0].leader ?? -1;
  }
}
