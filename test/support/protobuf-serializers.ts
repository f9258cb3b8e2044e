import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { toBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { Holdfast } from "../../src/index.ts";
import { runProtoc } from "./protoc.ts";
import { askRegistry } from "./registry-requests.ts";

const UNITS = `syntax = "proto3"; package acme; import "google/protobuf/descriptor.proto";
  message Unit { string name = 1; double scale = 2; } extend google.protobuf.FieldOptions { Unit unit = 50001; }`;
const OPTIONS = '[(acme.unit).name = "g", (acme.unit).scale = 1]';
const REST = 'package shop; import "units.proto"; message Other {}';

/** Files, each with a value for some of its messages. */
const SAMPLES = {
  nestedFirst: [
    `syntax = "proto3"; ${REST} message Cart { message Added { int32 grams = 1 ${OPTIONS}; } message Removed { int32 line = 1; }
      map<string, Added> by_sku = 1; acme.Unit unit = 2; }`,
    { Cart: { by_sku: { tea: { grams: 5 } }, unit: { name: "g", scale: 2 } }, "Cart.Removed": { line: 3 } },
  ],
  mapFirst: [
    `syntax = "proto3"; ${REST} message Cart { map<string, int32> counts = 1 ${OPTIONS};
      message Added { int32 grams = 1; } message Removed { string reason = 1; } }`,
    { "Cart.Added": { grams: 5 }, "Cart.Removed": { reason: "late" } },
  ],
  group: [
    `syntax = "proto2"; ${REST} message Cart { message Added { optional bytes tag = 1 [default = "a\\377"]; }
      repeated group Line = 1 { optional int32 grams = 1 ${OPTIONS}; } }`,
    { Cart: { line: [{ grams: 5 }] }, "Cart.Added": {} },
  ],
  edition: [
    `edition = "2023"; ${REST} option features.message_encoding = DELIMITED;
      message Cart { message Added { int32 grams = 1 ${OPTIONS}; } Added last = 1; map<int32, Added> all = 2; }`,
    { Cart: { last: { grams: 0 }, all: { 1: { grams: 5 } } } },
  ],
} as const;

/** "register" starts with an empty subject. The other modes need the .proto file to be registered. */
const MODES = ["latest", "lookup", "normalize", "read", "register"] as const;
type Mode = (typeof MODES)[number];

/**
 * Tests one of Confluent's Protobuf serializers in both directions. The program gets the registry's address and
 * a JSON list of jobs, and prints a line for each: a record in hex, or the name and bytes of the message that it read.
 * `supports` selects what the serializer can do.
 */
export async function testProtobufSerializer(
  [command, ...args]: readonly string[],
  supports: (sample: keyof typeof SAMPLES, mode: Mode, isNested: boolean) => boolean,
  env: Record<string, string> = {},
): Promise<void> {
  await using cluster = await Holdfast.start({ brokers: 1 });
  const folder = await mkdtemp(join(tmpdir(), "holdfast-serializer-"));
  const register = async (path: string, schema: string, more = {}): Promise<void> => {
    const body = { schemaType: "PROTOBUF", schema, ...more };
    const { status, text } = await askRegistry(cluster.registryUrl, `POST /subjects/${path}`, body);
    assert.equal(status, 200, text);
  };
  try {
    await register("units.proto/versions?normalize=true", UNITS);
    const snapshot = await cluster.snapshot();
    for (const [name, [text, values]] of Object.entries(SAMPLES)) {
      // A serializer that registers its imports changes the version that later lookups refer to.
      await cluster.restore(snapshot);
      const files = join(folder, name);
      await writeFile(
        files,
        toBinary(FileDescriptorSetSchema, await runProtoc({ "units.proto": UNITS, "shop.proto": text })),
      );
      const jobs = [];
      for (const mode of MODES) {
        const topic = `${name}-${mode}`;
        await cluster.createTopic({ name: topic, partitions: 1 });
        const references = [{ name: "units.proto", subject: "units.proto", version: 1 }];
        if (mode !== "register")
          await register(`${topic}-value/versions?normalize=${mode === "normalize"}`, text, { references });
        for (const [message, value] of Object.entries(values)) {
          if (!supports(name as keyof typeof SAMPLES, mode, message.includes("."))) continue;
          const job = { topic, mode, files, message: `shop.${message}`, json: JSON.stringify(value), bytes: "" };
          if (mode === "read") {
            await cluster.produce(topic, [{ value: job.json }], { schema: `${topic}-value#${job.message}` });
            job.bytes = Buffer.from((await cluster.records(topic)).at(-1)?.value ?? []).toString("hex");
          }
          jobs.push(job);
        }
      }
      const all = [...args, cluster.registryUrl, JSON.stringify(jobs)];
      const { stdout } = await promisify(execFile)(command, all, { env: { ...process.env, ...env } });
      const lines = stdout.split("\n");
      for (const [at, { topic, mode, message, json, bytes }] of jobs.entries()) {
        if (mode === "read") {
          // The message follows the id, the number of indexes, and one byte for each.
          assert.equal(lines[at], `${message} ${bytes.slice(2 * (5 + message.split(".").length))}`, topic);
          continue;
        }
        await cluster.produce(topic, [{ value: Buffer.from(lines[at], "hex") }]);
        assert.deepEqual((await cluster.records(topic)).at(-1)?.json(), JSON.parse(json), topic);
      }
    }
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
