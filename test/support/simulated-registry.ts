import assert from "node:assert/strict";
import type { BrokerScope } from "../../src/core/server/front/scope.ts";
import type { HoldfastNode } from "../../src/core/server/node.ts";
import { ALL_RIGHTS } from "../../src/registry/api/call.ts";
import { BatchValidator } from "../../src/registry/batch-validator.ts";
import { Registry } from "../../src/registry/registry.ts";
import { StoryCluster } from "../sim/story/cluster.ts";
import type { StoryOptions } from "../sim/story/options.ts";

export interface Reply {
  readonly status: number;
  readonly json: { id: number; version: number; schema: string; error_code: number; message: string };
}

const registries = new WeakMap<HoldfastNode, Registry>();

/** Returns running simulated brokers, each with its schema registry. */
export function registryCluster(options: StoryOptions = {}): StoryCluster {
  const afterStart = (id: number): void => {
    const scope = cluster.node(id).brokerScope as BrokerScope;
    const registry = new Registry(scope);
    const batches = new BatchValidator(scope, registry);
    scope.services.schemaChecks.validator = (...args) => batches.validate(...args);
    registries.set(cluster.node(id), registry);
  };
  const own = { "offsets.topic.replication.factor": String(options.nodes ?? 3), "offsets.topic.num.partitions": "1" };
  const cluster = new StoryCluster({ ...options, afterStart, properties: { ...own, ...options.properties } });
  return cluster.boot();
}

/** Sends a request such as "GET /subjects" to a broker, without waiting. A killed broker never replies. */
export function sendLine(
  cluster: StoryCluster,
  id: number,
  line: string,
  body: object | undefined,
  onReply: (reply: Reply) => void,
): void {
  const registry = registries.get(cluster.node(id)) as Registry;
  const [method, url] = line.split(" ");
  const task = registry.handle({ method, url, body: JSON.stringify(body) ?? "", rights: ALL_RIGHTS });
  cluster.runOn(id, () =>
    registry.start(task, ({ status, body }) => onReply({ status, json: JSON.parse(body || "null") })),
  );
}

export function ask(cluster: StoryCluster, id: number, line: string, body?: object): Reply {
  const replies: Reply[] = [];
  sendLine(cluster, id, line, body, (reply) => replies.push(reply));
  cluster.until(() => replies.length > 0, 30_000, line);
  return replies[0];
}

/** Like `ask`, for a request that must succeed. */
export function ok(cluster: StoryCluster, id: number, line: string, body?: object): Reply["json"] {
  const { status, json } = ask(cluster, id, line, body);
  assert.equal(status, 200, `${line}: ${json?.message}`);
  return json;
}
