import { Holdfast } from "../../src/index.ts";
import { shipment } from "./shipments.ts";
import { type Comparisons, Workbench } from "./workbench.ts";

export const POLICIES = ["delete", "compact"];
/** One of this many records has failed. */
const RECORDS_PER_LETTER = 10;
const TRACE = Array.from({ length: 12 }, (_, at) => `\tat shop.Shipping.step${at}(Shipping.java:${at})\n`).join("");

/** Resends `count` dead letters of Kafka Connect, beside a kcat that reads both topics and copies the letters. */
export function compareResends(count: number): Promise<Comparisons> {
  return Workbench.run(["--topic", "copy:1"], async (bench) => {
    await using cluster = await Holdfast.connect(bench.cluster.bootstrapServers);
    const record = (id: number): { key: string; value: string } => ({
      key: `shipment-${id}`,
      value: JSON.stringify(shipment(id)),
    });
    const results: Comparisons = {};
    for (const policy of POLICIES) {
      const [origin, letters] = [`origin-${policy}`, `letters-${policy}`];
      await bench.cost(`holdfast topic create ${origin} --partitions 1 --config cleanup.policy=${policy}`);
      await bench.cost(`holdfast topic create ${letters} --partitions 1`);
      await cluster.produce(
        origin,
        Array.from({ length: RECORDS_PER_LETTER * count }, (_, id) => record(id)),
      );
      const failed = Array.from({ length: count }, (_, at) => RECORDS_PER_LETTER * at);
      await cluster.produce(
        letters,
        failed.map((id) => ({ ...record(id), headers: headersOf(origin, id) })),
      );
      const copy = `kcat -C -e -t ${origin}; kcat -C -e -t ${letters} -K '\\t' | kcat -P -t copy -K '\\t'`;
      const peer = await bench.cost(copy);
      results[`dlq resend, ${policy}`] = { ours: await bench.cost(`holdfast dlq resend ${letters} --all`), peer };
      await bench.costOfPrinting(count, `kcat -C -e -t ${origin} -o ${RECORDS_PER_LETTER * count}`);
    }
    return results;
  });
}

function headersOf(topic: string, offset: number): Record<string, string> {
  return {
    "__connect.errors.topic": topic,
    "__connect.errors.partition": "0",
    "__connect.errors.offset": String(offset),
    "__connect.errors.connector.name": "warehouse-sink",
    "__connect.errors.exception.class.name": "java.sql.SQLTransientConnectionException",
    "__connect.errors.exception.message": `No connection for shipment ${offset}`,
    "__connect.errors.exception.stacktrace": TRACE,
  };
}
