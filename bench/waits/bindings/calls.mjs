// The peer of the programs beside it; see ../wait-for.ts.
import { readFileSync, readSync, writeSync } from "node:fs";
import { Holdfast } from "../../../esm/index.js";

function finish(task) {
  writeSync(1, `${task}\n`);
  readSync(0, Buffer.alloc(1));
}

const values = readFileSync("values", "utf8").split("\n");
const records = values.map((value, at) => ({ key: `k${at}`, value }));
await using cluster = await Holdfast.start({ brokers: 1, topics: ["t"] });
finish("start");
await cluster.produce("t", records);
finish("produce");
await cluster.waitFor("record", { topic: "t", where: (record) => record.text() === values.at(-1) }, 600_000);
finish("waitFor");
await cluster.records("t");
finish("records");
