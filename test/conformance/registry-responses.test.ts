import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { meaningOf } from "../../src/schemas/protobuf/proto-lookup.ts";
import { ProtoSchema } from "../../src/schemas/protobuf/proto-schema.ts";
import { askRegistry, registerSchema } from "../support/registry-requests.ts";
import { repositoryRoot } from "../support/repository.ts";
import { sampleSize } from "../support/variants.ts";

// Replays the files in registry-responses/. With several brokers, each request reaches the next one.

interface Request {
  readonly method: string;
  readonly path: string;
  readonly contentType?: string;
  readonly body?: unknown;
  readonly status: number;
  readonly response: unknown;
}

interface Pair {
  readonly schemaType: string;
  readonly policy?: string;
  readonly old?: unknown;
  readonly history?: unknown[];
  readonly new: unknown;
  readonly compatible: Record<string, boolean>;
  readonly status: number;
}

/** `instead` has the reason and the result if Holdfast differs on purpose. */
type Step = (Request | Pair) & { readonly instead?: object };

const FOLDER = join(repositoryRoot(), "test", "conformance", "registry-responses");
const IMPORTS = [{ name: "money.proto", text: "package shop; message Money {}" }];
let cluster: Holdfast;

before(async () => {
  cluster = await Holdfast.start({ brokers: sampleSize(1, 3) });
});
after(() => cluster.stop());

for (const [index, file] of readdirSync(FOLDER)
  .filter((name) => name.endsWith(".json"))
  .entries()) {
  test(`the registry responds as Confluent's does: ${file}`, async () => {
    const prefix = `p${index}q`;
    const recorded = JSON.parse(readFileSync(join(FOLDER, file), "utf8").replaceAll("{{p}}", prefix)) as Step[];
    const steps = recorded.map((step) => ({ ...step, ...step.instead }) as Step);
    const variables = new Map<string, unknown>();
    for (const [at, step] of steps.entries()) {
      const actual = "compatible" in step ? await tryPair(step, `${prefix}-${at}`) : await send(step, variables);
      assert.deepEqual({ ...step, ...actual }, step);
    }
  });
}

async function send({ method, path, body, contentType, response }: Request, variables: Map<string, unknown>) {
  const line = `${method} ${path.replace(/\{\{\w+\}\}/g, (name) => String(variables.get(name)))}`;
  const headers = { "Content-Type": contentType ?? "application/vnd.schemaregistry.v1+json" };
  const { status, text, json } = await askRegistry(cluster.registryUrl, line, body, { headers });
  return { status, response: generalize(typeof response === "string" ? text : json, response, "", variables) };
}

/** Replaces the parts of a response that may differ with the recorded ones, if they are acceptable. */
function generalize(actual: unknown, recorded: unknown, key: string, variables: Map<string, unknown>): unknown {
  if (key === "message" && typeof recorded === "string" && typeof actual === "string") return recorded;
  if (key === "messages" && [actual, recorded].every((each) => Array.isArray(each) && each.length > 0)) return recorded;
  if (isSameDescriptor(actual, recorded)) return recorded;
  if (recorded === "{{ts}}" && typeof actual === "number") return recorded;
  if (typeof recorded === "string" && /^\{\{(id|guid)\d+\}\}$/.test(recorded)) {
    if (!variables.has(recorded) && ![...variables.values()].includes(actual)) variables.set(recorded, actual);
    return variables.get(recorded) === actual ? recorded : actual;
  }
  if (typeof actual !== "object" || actual === null) return actual;
  const entries = Object.entries(actual).map(([name, each]) => [
    name,
    generalize(each, Object(recorded)[name], name, variables),
  ]);
  return Array.isArray(actual) ? entries.map(([, each]) => each) : Object.fromEntries(entries);
}

/** Holdfast's descriptors are protoc's, so only their meaning equals that of Confluent's. */
function isSameDescriptor(actual: unknown, recorded: unknown): boolean {
  const [ours, theirs] = [actual, recorded].map((each) =>
    // These are the first bytes of a descriptor with the name "default".
    typeof each === "string" && each.startsWith("CgdkZWZhdWx0") ? meaningOf(new ProtoSchema(each, IMPORTS)) : undefined,
  );
  return ours !== undefined && ours === theirs;
}

async function tryPair(pair: Pair, subject: string) {
  const url = cluster.registryUrl;
  const bodyOf = (schema: unknown) => ({
    schemaType: pair.schemaType,
    schema: typeof schema === "string" ? schema : JSON.stringify(schema),
  });
  const configure = (compatibility: string) =>
    askRegistry(url, `PUT /config/${subject}`, { compatibility, compatibilityPolicy: pair.policy });
  if (pair.history) await configure("NONE");
  for (const schema of pair.history ?? [pair.old]) await registerSchema(url, subject, bodyOf(schema));
  const compatible: Record<string, unknown> = {};
  for (const level of Object.keys(pair.compatible)) {
    await configure(level);
    const { json } = await askRegistry(url, `POST /compatibility/subjects/${subject}/versions`, bodyOf(pair.new));
    compatible[level] = Object(json).is_compatible ?? json;
  }
  return {
    compatible,
    status: (await askRegistry(url, `POST /subjects/${subject}/versions`, bodyOf(pair.new))).status,
  };
}

test("the registry writes the same records as Confluent's, and takes over a topic that Confluent's wrote", async () => {
  const lines = readFileSync(join(FOLDER, "schemas-topic.jsonl"), "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  const recorded = lines.filter((line) => "key" in line).map(({ key, value }) => ({ key, value }));
  await using ours = await Holdfast.start({ brokers: 1 });
  for (const { method, path, body, status } of lines.filter((line) => "method" in line))
    assert.equal((await askRegistry(ours.registryUrl, `${method} ${path}`, body)).status, status, path);
  const written = (await ours.records("_schemas")).map((each) => ({ key: each.keyText(), value: each.text() }));
  const comparable = (records: typeof recorded) =>
    records
      .filter(({ key }) => !key.includes("NOOP"))
      .map(({ key, value }) => [key, value?.replace(/"guid":"[^"]+"/, "")]);
  assert.deepEqual(comparable(written), comparable(recorded));

  await using theirs = await Holdfast.start({ brokers: 1 });
  await theirs.createTopic({ name: "_schemas", partitions: 1, configs: { "cleanup.policy": "compact" } });
  // The second record is from a writer of Redpanda that lost its race.
  const ignored = [
    { key: "not JSON", value: "{}" },
    {
      key: '{"keytype":"SCHEMA","seq":1,"node":0,"subject":"lost","version":1,"magic":1}',
      value: '{"id":900,"schema":"[]"}',
    },
  ];
  await theirs.produce("_schemas", [...recorded, ...ignored]);
  const schemasOf = async ({ registryUrl }: Holdfast) =>
    (await askRegistry(registryUrl, "GET /schemas?deleted=true")).text.replace(/"ts":\d+/g, "");
  assert.equal(await schemasOf(theirs), await schemasOf(ours));
  assert.equal(await registerSchema(theirs.registryUrl, "new", { schema: '"float"' }), 102);
});
