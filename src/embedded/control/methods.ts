// The methods of the control protocol (docs/guide/control.md).

import { parseTopicSpec } from "../../admin/topics/topic-spec.ts";
import type { BrokerHandle } from "../broker-handle.ts";
import { formatValue, HoldfastError } from "../error.ts";
import type { Fault } from "../faults.ts";
import { Holdfast } from "../holdfast.ts";
import { invalidValue, isPlainObject } from "../options.ts";
import { ONLY_DATA } from "../records.ts";
import type { Snapshot } from "../snapshot.ts";
import { asWhere } from "../waiting/record-search.ts";
import { callersTest } from "./callers-test.ts";
import { EventReader } from "./event-reader.ts";
import type { Handles, Kind, Targets } from "./handles.ts";
import { type Attachments, recordForm } from "./record-forms.ts";
import { withoutNulls } from "./wire-records.ts";

/** New methods, parameters and fields do not change the version. */
export const PROTOCOL_VERSION = 1;

export interface CallContext {
  readonly handles: Handles;
  /** Signal that is aborted when the session ends. */
  readonly closing: AbortSignal;
  /** Null for a call in a batch. */
  readonly attachments: Attachments | null;
  /** Sends a `where` request to the caller, and returns its result. */
  where(params: object): Promise<unknown>;
}

// biome-ignore lint/suspicious/noExplicitAny: the embedded API validates its arguments at run time
type Params = any;
export type Method<T> = (target: T, params: Params, context: CallContext) => unknown;
type MethodName<T> = { [K in keyof T]-?: T[K] extends (...args: never[]) => unknown ? K : never }[keyof T] & string;
/** Requires an entry for each method of `T`, so that the protocol cannot fall behind the embedded API. */
type Methods<T> = Record<MethodName<T>, Method<T>> & Record<string, Method<T>>;
type Client = Targets["cluster" | "connection" | "namespace"];

/** The methods without a target. */
export const ROOT_METHODS: Methods<typeof Holdfast> = {
  async start(_, { protocol, from, ...options }, { handles }) {
    checkVersion(protocol);
    const cluster = await Holdfast.start({ ...options, from: snapshotOf("`from`", from, handles) });
    return { protocol: PROTOCOL_VERSION, handle: handles.add("cluster", cluster), ...cluster };
  },
  async connect(_, { protocol, ...options }, { handles }) {
    checkVersion(protocol);
    const connection = await Holdfast.connect(options);
    return { protocol: PROTOCOL_VERSION, handle: handles.add("connection", connection), ...connection };
  },
  chaos: (_, options, { closing }) => Holdfast.chaos({ ...options, signal: closing }),
  release: taking(["handle"], (_, { handle }, { handles }) => handles.release(handle)),
};

const CLIENT_METHODS = {
  createTopic: taking<Client>(["topic"], (client, { topic }) =>
    client.createTopic(isPlainObject(topic) ? expandShortName(withoutNulls(topic)) : (topic as Params)),
  ),
  deleteTopic: taking<Client>(["topic"], (client, { topic }) => client.deleteTopic(topic)),
  configureGroup: taking<Client>(["group", "configs"], (client, { group, configs }) =>
    client.configureGroup(group, configs),
  ),
  async produce(client, { topic, records, packed, ...options }, { attachments }) {
    const form = recordForm(packed, attachments);
    return form.positions(await client.produce(topic, form.decode(records), options));
  },
  records: async (client, { topic, packed, ...options }, { attachments }) =>
    recordForm(packed, attachments).list(await client.records(topic, { ...options, [ONLY_DATA]: true })),
  why: (client, question) => client.why(question),
  async waitFor(client, { event, timeoutMs, where = false, packed, ...match }, context) {
    const form = recordForm(packed, context.attachments);
    if (where !== false) match.where = asWhere(callersTest(where, form, context.where));
    const result = await client.waitFor(event, { ...match, [ONLY_DATA]: true }, timeoutMs);
    if (event === "records") return form.list(result);
    return event === "record" ? form.one(result) : result;
  },
} satisfies Record<string, Method<Client>>;

const namespace = taking<Targets["cluster" | "connection"]>(["prefix"], async (client, { prefix }, { handles }) => {
  const created = await client.namespace(prefix);
  return { handle: handles.add("namespace", created), prefix: created.prefix };
});

/** The methods of each kind of target. */
export const METHODS: { readonly [K in Kind]: Methods<Targets[K]> } = {
  cluster: {
    ...CLIENT_METHODS,
    namespace,
    broker: taking(["id"], (cluster, { id }, context) => brokerResult(cluster.broker(id), context)),
    leader: taking(["topic", "partition"], async (cluster, { topic, partition }, context) =>
      brokerResult(await cluster.leader(topic, partition), context),
    ),
    coordinator: async (cluster, key, context) => brokerResult(await cluster.coordinator(key), context),
    killLeader: async (cluster, { topic, ...options }, context) =>
      brokerResult(await cluster.killLeader(topic, options), context),
    servicePort: taking(["service", "port"], (cluster, { service, port }) => cluster.servicePort(service, port)),
    login: (cluster, options) => cluster.login(options),
    token: (cluster, options) => cluster.token(options),
    rotateIssuerKey: (cluster, options) => cluster.rotateIssuerKey(options),
    createUser: taking(["name", "password"], (cluster, { name, password }) => cluster.createUser(name, password)),
    async openRegistry(cluster, options, { handles }) {
      const registry = await cluster.openRegistry(options);
      return { handle: handles.add("registry", registry), ...registry };
    },
    createAcl: (cluster, acl) => cluster.createAcl(acl),
    deleteAcl: (cluster, acl) => cluster.deleteAcl(acl),
    fault: (cluster, spec, context) => faultResult(cluster.fault(spec), context),
    partition: taking(["a", "b"], (cluster, { a, b }, context) => faultResult(cluster.partition(a, b), context)),
    powerLoss: taking(["brokers"], (cluster, { brokers }) => cluster.powerLoss(brokers)),
    hold: taking(["api", "clientId", "broker", "topic", "times"], async (cluster, spec, { handles }) => ({
      handle: handles.add("hold", await cluster.hold(spec)),
    })),
    expireMember: taking(["group", "member"], (cluster, { group, member }) => cluster.expireMember(group, member)),
    rebalance: taking(["group"], (cluster, { group }) => cluster.rebalance(group)),
    healAll: taking([], (cluster) => cluster.healAll()),
    now: taking([], (cluster) => Math.floor(cluster.now())),
    advance: (cluster, spec) => cluster.advance(spec),
    snapshot: taking([], async (cluster, _, { handles }) => {
      const snapshot = await cluster.snapshot();
      return { handle: handles.add("snapshot", snapshot), takenAt: Math.floor(snapshot.takenAt) };
    }),
    restore: taking(["snapshot"], (cluster, { snapshot }, { handles }) =>
      cluster.restore(snapshotOf("`snapshot`", snapshot, handles)),
    ),
    events: taking(["since"], (cluster, options, { handles }) => ({
      handle: handles.add("events", new EventReader(cluster, options)),
    })),
    stop: (cluster, options) => cluster.stop(options),
  },
  connection: {
    ...CLIENT_METHODS,
    namespace,
    coordinator: (connection, key) => connection.coordinator(key),
    close: taking([], (connection) => connection.close()),
  },
  namespace: {
    ...CLIENT_METHODS,
    topic: taking(["name"], (names, { name }) => names.topic(name)),
    group: taking(["name"], (names, { name }) => names.group(name)),
    reset: taking([], (names) => names.reset()),
  },
  broker: {
    isUp: taking([], (broker) => broker.isUp),
    kill: taking([], (broker) => broker.kill()),
    stop: taking([], (broker) => broker.stop()),
    restart: taking([], (broker) => broker.restart()),
    wipe: taking([], (broker) => broker.wipe()),
    corrupt: (broker, spec) => broker.corrupt(spec),
    powerLoss: taking([], (broker) => broker.powerLoss()),
    pause: taking([], (broker, _, context) => faultResult(broker.pause(), context)),
    slowDisk: taking(["msPerWrite"], (broker, options, context) => faultResult(broker.slowDisk(options), context)),
  },
  registry: { close: taking([], (registry) => registry.close()) },
  fault: { heal: taking([], (fault) => fault.heal()) },
  hold: {
    next: taking(["timeoutMs", "packed"], async (hold, { timeoutMs, packed }, { handles, attachments }) => {
      const form = recordForm(packed, attachments);
      const request = await hold.next(timeoutMs);
      const { state: _, records, ...fields } = request;
      return { handle: handles.add("request", request), ...fields, records: form.list(records) };
    }),
    end: taking([], (hold) => hold.end()),
  },
  request: {
    state: taking([], (request) => request.state),
    release: taking([], (request) => request.release()),
    fail: taking(["error"], (request, { error }) => request.fail(error)),
    drop: taking([], (request) => request.drop()),
  },
  snapshot: { save: taking(["file"], (snapshot, { file }) => snapshot.save(file)) },
  events: {
    next: taking(["timeoutMs"], (events, { timeoutMs }) => events.next(timeoutMs)),
    close: taking([], (events) => events.close()),
  },
};

/** Makes a method reject parameters other than `names`, where the embedded API would not see them. */
function taking<T>(names: readonly string[], method: Method<T>): Method<T> {
  return (target, params, context) => {
    const unknown = Object.keys(params).find((name) => !names.includes(name));
    if (unknown === undefined) return method(target, params, context);
    const allowed = names.length === 0 ? "This method has none." : `The parameters are ${names.join(", ")}.`;
    throw new HoldfastError("INVALID_ARGUMENT", `Unknown parameter ${formatValue(unknown)}. ${allowed}`);
  };
}

/** Expands a name such as "orders:3", because some bindings can send a topic only as an object. */
function expandShortName(topic: Params): Params {
  if (typeof topic.name !== "string" || !topic.name.includes(":")) return topic;
  const { name, ...counts } = withoutNulls({ ...parseTopicSpec(topic.name) });
  const repeated = Object.keys(counts).find((field) => field in topic && topic[field] !== counts[field]);
  if (repeated === undefined) return { ...topic, ...counts, name };
  const text = `The topic is ${formatValue(topic.name)}, but its \`${repeated}\` is ${formatValue(topic[repeated])}. Give only one of the two.`;
  throw new HoldfastError("INVALID_ARGUMENT", text);
}

function checkVersion(version: unknown = PROTOCOL_VERSION): void {
  if (version === PROTOCOL_VERSION) return;
  const text = `The caller needs version ${formatValue(version)} of the control protocol, but this Holdfast has version ${PROTOCOL_VERSION}.`;
  throw new HoldfastError("UNSUPPORTED", `${text} Use a binding and a Holdfast of the same release.`);
}

/** Resolves `{ handle }` to its snapshot. Anything else is left to the embedded API, which accepts a path. */
function snapshotOf(subject: string, given: unknown, handles: Handles): Snapshot | string {
  if (!isPlainObject(given)) return given as string;
  const { kind, value } = handles.get(`The handle in ${subject}`, given.handle);
  if (kind !== "snapshot") throw invalidValue(subject, given, "a snapshot or a path", "INVALID_ARGUMENT");
  return value;
}

function brokerResult(broker: BrokerHandle, { handles }: CallContext): object {
  return { handle: handles.add("broker", broker), id: broker.id, host: broker.host, port: broker.port };
}

async function faultResult(injecting: Promise<Fault>, { handles }: CallContext): Promise<object> {
  const fault = await injecting;
  return { handle: handles.add("fault", fault), spec: fault.spec };
}
