import assert from "node:assert/strict";
import type { LocalCluster } from "../src/cluster/local-cluster.js";
import { brokerRegistryUrls } from "../src/cluster/registry/registry-port.js";
import { askRegistry, registerSchema } from "../test/support/registry-requests.js";

const times = <T>(length: number, item: (at: number) => T): T[] => Array.from({ length }, (_, at) => item(at));

/** Schemas with this number of fields. With `MAX_FIELDS`, they are close to the limits of length and values. */
const SCHEMAS: Readonly<Record<string, (fields: number) => string>> = {
  AVRO: (count) =>
    JSON.stringify({
      type: "record",
      name: "Large",
      fields: times(count, (at) => ({ name: `field${at}`, type: "int", doc: "x".repeat(40), default: 0 })),
    }),
  JSON: (count) =>
    JSON.stringify({
      additionalProperties: false,
      properties: Object.fromEntries(
        times(count, (at) => [`field${at}`, { type: "string", title: "x".repeat(30), minLength: 1, default: "x" }]),
      ),
    }),
  PROTOBUF: (count) =>
    `syntax = "proto3"; message Large {${times(count, (at) => `string ${"x".repeat(70)}${at} = ${at + 1};`).join("")}}`,
};
const MAX_FIELDS = 9900;

/**
 * Registers, compares, converts and lists schemas of almost 1 MB, so that the report shows the brokers'
 * longest turn. Returns the time of the slowest request, in ms.
 */
export async function slowestLargeRequestMs(cluster: LocalCluster): Promise<number> {
  const [url] = brokerRegistryUrls(cluster);
  await registerSchema(url, "first", { schema: '"int"' });
  let slowestMs = 0;
  const expect = async (status: number, line: string, body?: object): Promise<void> => {
    const beginMs = performance.now();
    assert.equal((await askRegistry(url, line, body)).status, status, line);
    slowestMs = Math.max(slowestMs, performance.now() - beginMs);
  };
  for (const [schemaType, schemaWith] of Object.entries(SCHEMAS)) {
    const path = `/subjects/${schemaType}/versions`;
    await expect(200, `POST ${path}`, { schemaType, schema: schemaWith(MAX_FIELDS - 1) });
    await expect(200, `POST ${path}?normalize=true`, { schemaType, schema: schemaWith(MAX_FIELDS) });
    await expect(422, `POST ${path}`, { schemaType, schema: schemaWith(MAX_FIELDS + 200) });
    for (const format of ["resolved", "serialized"]) await expect(200, `GET ${path}/1?format=${format}`);
  }
  await expect(200, "GET /schemas");
  return slowestMs;
}
