import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { pause } from "../../src/admin/readiness.ts";
import { engine } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { ShapedBroker } from "./log-shapes/logs.ts";
import { ClientRun, LARGE_MODES, MODES, type Mode, untilRead } from "./log-shapes/matrix.ts";
import { CLIENTS, type Client } from "./log-shapes/readers.ts";
import { COMMON_SHAPES, OWN_SHAPES, type Shape, SKIPPED_TIME_SHAPES } from "./log-shapes/shapes.ts";

// Every client reads every shape of a log. docs/development/log-shapes.md describes the matrix and its options.

/** How long the clients may make no progress before they count as stuck. */
const PATIENCE_MS = Number(process.env.HOLDFAST_PATIENCE_MS ?? 60_000);
/** How long the clients fetch at the ends of the logs. It is longer than the wait of any fetch. */
const IDLE_MS = 2500;

const { HOLDFAST_LOG_SHAPES: shapePattern = "", HOLDFAST_CLIENTS: clientPattern } = process.env;
/** On Apache Kafka, Java checks the histories, and kafka-go its excuse. Other clients fail there on compacted logs. */
const isCheckOnKafka = engine === "kafka" && clientPattern === undefined;
const clients = CLIENTS.filter(({ name }) =>
  new RegExp(isCheckOnKafka ? "java|kafka-go" : (clientPattern ?? "")).test(name),
);

let cli: CommandLine | undefined;
const places: { place: string; broker: ShapedBroker; modes: readonly Mode[] }[] = [];
const runs = new Map<Client, ClientRun>();

function chosen(shapes: readonly Shape[]): Shape[] {
  return shapes.filter(({ name }) => new RegExp(shapePattern).test(name));
}

async function writeLogs(commands: CommandLine): Promise<void> {
  const original = await ShapedBroker.start(commands);
  places.push({ place: "original", broker: original, modes: MODES });
  await original.write(chosen(engine === "kafka" ? COMMON_SHAPES : [...COMMON_SHAPES, ...OWN_SHAPES]));
  if (engine === "holdfast") {
    places.push({ place: "restored", broker: await original.restore(), modes: LARGE_MODES });
    const later = await ShapedBroker.startInProcess(commands);
    places.push({ place: "skipped-time", broker: later, modes: LARGE_MODES });
    await later.write(chosen(SKIPPED_TIME_SHAPES));
  }
  for (const { broker } of places) await broker.listLogs();
  assert.ok(
    places.some(({ broker }) => broker.logs.length > 0),
    `no shape matches ${shapePattern}`,
  );
}

function start(client: Client): Promise<ClientRun> {
  const readings = places.flatMap(({ place, broker, modes }) => {
    const skipsCompacted = isCheckOnKafka && client.name === "kafka-go";
    const logs = broker.logs.filter(({ shape }) => !skipsCompacted || shape.treatments === undefined);
    return modes.map((mode) => ({ place, broker, mode, logs }));
  });
  return ClientRun.start(client, readings);
}

before(async () => {
  const available = clients.filter(({ skip }) => skip === false);
  for (const client of available) await client.program();
  cli = await CommandLine.open();
  await writeLogs(cli);
  // The clients start one after another, because all at once they exceed their own timeouts on a busy machine.
  for (const client of available) {
    const run = await start(client);
    runs.set(client, run);
    await untilRead([run], PATIENCE_MS);
  }
  // A client that goes wrong at the end of a log shows that only after a further fetch.
  await pause(IDLE_MS);
  for (const { broker } of places) await broker.finish();
  await untilRead([...runs.values()], PATIENCE_MS);
});

after(async () => {
  for (const run of runs.values()) run.stop();
  for (const { broker } of places) await broker.stop();
  await cli?.close();
});

for (const client of clients) {
  test(`${client.name} reads every shape of a log`, { skip: client.skip }, () => {
    const problems = runs.get(client)?.problems();
    assert.ok(problems?.length === 0, problems?.join("\n"));
  });
}
