import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { stripTypeScriptTypes } from "node:module";
import { npmPackage } from "../../test/support/tools.ts";
import type { PeerSettings } from "./peer-script.ts";
import { type Format, flatShipment, SCHEMAS, shipment } from "./shipments.ts";
import { type Comparisons, Workbench } from "./workbench.ts";

export const FORMATS = ["Avro", "Protobuf", "JSON Schema"] as const;
const PEER = '"$NODE" peer.mjs';

/** Writes, validates and reads `count` records in each format, beside a script with the usual library and kcat. */
export function compareSchemas(count: number): Promise<Comparisons> {
  return Workbench.run([], async (bench) => {
    // The peer would otherwise pay for stripping its types at each start.
    const script = await readFile(new URL("peer-script.ts", import.meta.url), "utf8");
    await bench.write("peer.mjs", stripTypeScriptTypes(script));
    const ids = Array.from({ length: count }, (_, id) => id);
    await bench.write("lines", ids.map((id) => `${JSON.stringify(shipment(id))}\n`).join(""));
    const rows = [Object.keys(flatShipment(0)), ...ids.map((id) => Object.values(flatShipment(id)))];
    await bench.write("table", rows.map((row) => `${row.map(csvField).join()}\n`).join(""));
    await bench.cost("holdfast topic create plain --partitions 1");

    const results: Comparisons = {};
    for (const [at, format] of FORMATS.entries()) {
      const topic = `checked-${at}`;
      await register(bench, `${topic}-value`, format);
      await bench.cost(`holdfast topic create ${topic} --partitions 1 --config holdfast.value.payload.validation=true`);
      results[`produce, ${format}`] = {
        ours: await bench.cost(`holdfast produce plain --schema ${topic}-value < lines`),
        peer: await bench.cost(`${PEER} encode < lines | kcat -P -t plain -D '<end>'`),
      };
      await bench.cost(`${PEER} encode < lines > values`);
      const send = (to: string): Promise<number> =>
        bench.brokerCost(() => bench.cost(`kcat -P -t ${to} -D '<end>' -l values`));
      const read = `kcat -C -e -t ${topic} -f '%R%s'`;
      results[`validation, ${format}`] = {
        ours: await send(topic),
        peer: (await send("plain")) + Number((await bench.shell(`${read} | ${PEER} check`)).output),
      };
      results[`consume, ${format}`] = {
        ours: await bench.costOfPrinting(count, `holdfast consume ${topic} --from-beginning`),
        peer: await bench.costOfPrinting(count, `${read} | ${PEER} decode`),
      };
    }
    await register(bench, "flat", "flat Avro");
    results["produce, Avro from CSV"] = {
      ours: await bench.cost("holdfast produce plain --input csv --schema flat < table"),
      peer: await bench.cost(`${PEER} csv < table | kcat -P -t plain -D '<end>'`),
    };
    return results;
  });
}

function csvField(value: unknown): string {
  return /[",]/.test(String(value)) ? `"${String(value).replaceAll('"', '""')}"` : String(value);
}

/** Registers a format's schema, and makes it the peer's. */
async function register(bench: Workbench, subject: string, format: Format): Promise<void> {
  const response = await fetch(`${bench.cluster.registryUrl}/subjects/${subject}/versions`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(SCHEMAS[format]),
  });
  const text = await response.text();
  assert.ok(response.ok, text);
  const libraries = await npmPackage("avsc@5.7.9", "protobufjs@8.8.1", "ajv@8.21.0", "papaparse@5.7.2");
  const settings: PeerSettings = { libraries, ...SCHEMAS[format], id: JSON.parse(text).id };
  await bench.write("peer.json", JSON.stringify(settings));
}
