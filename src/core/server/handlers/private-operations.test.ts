import assert from "node:assert/strict";
import { test } from "node:test";
import { type Acl, AclOperation, AclPattern, AclPermission, AclResource, CLUSTER_NAME } from "../../metadata/acls.ts";
import { Apis, type RequestOf } from "../../protocol/apis.ts";
import { OWN_REQUEST_FIELDS } from "../../protocol/describe-cluster-fields.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import { authorizerWith } from "../../security/authorizer.test.support.ts";
import { AuditLog } from "../audit/audit-log.ts";
import { FrontBench } from "../front/front.test.support.ts";
import { PRIVATE_OPERATIONS } from "./private-operations.ts";

type Role = keyof typeof PRIVATE_OPERATIONS;
/** An operation on a topic or group, or else on the cluster. */
type Right = readonly [keyof typeof AclOperation, string?, "group"?];

interface Case {
  /** Value of the operation's field. An object also gets the id of the topic "orders". */
  readonly order?: true | object;
  readonly rights: readonly Right[];
  /** Matches the JSON of a response that only this operation gives. */
  readonly answer: RegExp;
  readonly audited?: string;
}

const NODE: readonly Right[] = [["clusterAction"]];
const NOTED = /"noted":\{/;
const CASES: Readonly<Record<string, Case>> = {
  includeClients: { order: true, rights: [["describe"]], answer: /"connections"/ },
  includeRetention: { order: true, rights: [["describe"]], answer: /"isHeld"/ },
  retainedWith: {
    order: { topics: [{ topic: "orders" }] },
    rights: [["describe", "orders"]],
    answer: /"retainedOffset"/,
  },
  includeAccess: { order: true, rights: [["describe"]], answer: /"superUsers"/ },
  newReaderOf: {
    order: { source: "orders", copy: "copy" },
    rights: [
      ["describe", "orders"],
      ["describe", "copy"],
    ],
    answer: /"newReader":\{/,
  },
  hiddenOffsetsOf: {
    order: { groupId: "billing" },
    rights: [["describe", "billing", "group"]],
    // The bench has no coordinator, so the answer is NOT_COORDINATOR.
    answer: /"errorCode":16/,
  },
  backup: { rights: NODE, answer: /"isCommitting"/ },
  listIdleGroups: { rights: [["describe"]], answer: /"partitionCount"/ },
  listIdleTransactions: { rights: [["describe"]], answer: /"partitionCount"/ },
  pruneTransactions: { rights: [["alter"]], answer: /"partitionCount"/ },
  "undo list": { rights: [], answer: /"entries"/ },
  includeApplications: { order: true, rights: [], answer: /"failures"/ },
  includeBriefFailures: { order: true, rights: [], answer: /"failures"/ },
  boundsOf: { order: { topics: [{ topic: "gone", partitions: [{}] }] }, rights: NODE, answer: /"end":-1/ },
  includeHttpPort: { order: true, rights: [], answer: /"brokers":\[\]/ },
  "undo restore": {
    order: { id: "x", name: "copy", replaces: true },
    rights: [
      ["read", "orders"],
      ["delete", "orders"],
      ["create", "copy"],
      ["delete", "copy"],
    ],
    answer: /"step":"records"/,
    audited: "copy: begin to restore x of orders, replacing a topic with this name",
  },
  "undo purge": { rights: [["delete", "orders"]], answer: /"missingBrokers"/, audited: "orders: purge kept data" },
  undo: { rights: [], answer: /the action must be/ },
  eraseCopy: {
    order: { topic: "orders", path: "/data/orders-0" },
    rights: [["delete", "orders"]],
    answer: /no such copy/,
    audited: "orders: erase the copy /data/orders-0",
  },
  readKept: { rights: NODE, answer: /"nextOffset"/ },
  copyKept: { rights: NODE, answer: /does not lead partition 0/ },
  restorePositions: { rights: NODE, answer: /is behind/ },
  listKept: { rights: NODE, answer: /"openTransactions"/ },
  probeDisks: { order: true, rights: NODE, answer: /"errorCode":0.*"clusterId":""/ },
  beginRestore: { order: { name: "copy", replicationFactor: 1, ranges: [{}] }, rights: NODE, answer: NOTED },
  purgeKept: { rights: NODE, answer: NOTED },
  noteOutcome: { rights: NODE, answer: NOTED },
  finishRestore: { rights: NODE, answer: NOTED },
};

const [CLIENT, BROKER] = ["10.0.0.9", "10.0.0.1"];

function grant([operation, topic, type]: Right, host: string): Acl {
  return {
    resourceType: topic === undefined ? AclResource.cluster : AclResource[type ?? "topic"],
    resourceName: topic ?? CLUSTER_NAME,
    patternType: AclPattern.literal,
    principal: "User:ANONYMOUS",
    host,
    operation: AclOperation[operation],
    permissionType: AclPermission.allow,
  };
}

function call(role: Role, field: string, order: true | object, rights: readonly Right[]) {
  const bench = new FrontBench();
  bench.startReplicas();
  const topicId = bench.cluster.createTopicWithReplicas("orders", [1]);
  bench.testPorts.settle();
  // A controller's listener demands Alter for any DescribeCluster request.
  const granted: readonly Right[] = role === "controller" ? [["alter"], ...rights] : rights;
  bench.authorizer = authorizerWith([grant(["all"], BROKER), ...granted.map((right) => grant(right, CLIENT))]);
  const audited: string[] = [];
  const write = (_: number, { event, resource, detail }: Record<string, unknown>): void => {
    audited.push(event === "change" ? `${resource}: ${detail}` : String(event));
  };
  Object.assign(bench.services, { audit: new AuditLog({ write, dropped: 0 }, bench.ports.clock, 1) });
  const before = bench.cluster.image.offset;
  const client = bench.connect(role, CLIENT);
  const body: RequestOf<typeof Apis.DescribeCluster> = { [field]: order === true || { topicId, ...order } };
  client.send(Apis.DescribeCluster, 2, { ...body, endpointType: role === "broker" ? 1 : 2 });
  for (let turn = 0; turn < 100 && client.socket.sent.length === 0; turn++) {
    bench.forwardCalls(bench.connect("controller", BROKER));
    bench.testPorts.advance(500);
  }
  return {
    response: client.receive(Apis.DescribeCluster, 2),
    audited,
    hasChanged: bench.cluster.image.offset > before,
  };
}

for (const role of ["broker", "controller"] as const) {
  for (const { field, action } of PRIVATE_OPERATIONS[role]) {
    const name = action === undefined ? field : `${field} ${action}`;
    test(`${name} on a ${role} works with its rights, and is denied without any one of them`, () => {
      const { order: given = {}, rights, answer, audited } = CASES[name];
      const order = given === true || { ...given, action };
      const allowed = call(role, field, order, rights);
      assert.match(JSON.stringify(allowed.response), answer);
      assert.deepEqual(allowed.audited, audited === undefined ? [] : [audited]);
      for (const right of rights) {
        const denied = call(
          role,
          field,
          order,
          rights.filter((each) => each !== right),
        );
        assert.deepEqual(
          [errorName(denied.response.errorCode), denied.audited, denied.hasChanged],
          [
            `${right[1] === undefined ? "CLUSTER" : (right[2] ?? "topic").toUpperCase()}_AUTHORIZATION_FAILED`,
            ["denied"],
            false,
          ],
        );
        assert.doesNotMatch(JSON.stringify(denied.response), answer);
      }
    });
  }
}

test("every private field selects an operation, except the argument metricsOf", () => {
  const fields = new Set<string>(Object.values(PRIVATE_OPERATIONS).flatMap((rows) => rows.map(({ field }) => field)));
  assert.deepEqual(
    Object.keys(OWN_REQUEST_FIELDS).filter((field) => !fields.has(field)),
    ["metricsOf"],
  );
});

test("a broker ignores an operation of the controller", () => {
  const { response, hasChanged } = call("broker", "purgeKept", {}, NODE);
  assert.deepEqual([response.errorCode, response.noted, hasChanged], [ErrorCode.NONE, null, false]);
});
