// Writes a year of records straight into the segments of killed brokers, because a request holds only one batch for
// each partition. The brokers recover them like any other records after their last checkpoint.

import assert from "node:assert/strict";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { recordPorts } from "../../../src/admin/client/record-ports.ts";
import { writeInt64 } from "../../../src/core/base/bytes.ts";
import { buildBatch } from "../../../src/core/protocol/records/builder.ts";
import { buildEndTransactionMarker } from "../../../src/core/protocol/records/control.ts";
import { makeTopic, withAdmin } from "../cluster.ts";
import type { NodeGroup } from "../node-group.ts";
import { RECORDS, range, StateClient } from "./fillers.ts";

export const [JOBS, ABORTS] = ["jobs", "aborts"];
export const JOB_PARTITIONS = 50;
const DAY_MS = 86_400_000;
const FIRST_PRODUCER = 2e9;
const BATCHES_PER_WRITE = 20_000;
const LEADER_EPOCH_AT = 12;

/** Creates the topics of the history on running brokers, with one record in each partition. */
export async function prepareHistory(group: NodeGroup): Promise<void> {
  const records = buildBatch({ timestamp: Date.now() }, RECORDS, await recordPorts());
  const topics = Object.entries({ [JOBS]: JOB_PARTITIONS, [ABORTS]: 1 });
  for (const [topic, count] of topics) await makeTopic(group, `${topic}:${count}:3`, { "retention.ms": "-1" });
  await withAdmin(group, async (admin) => {
    const client = await StateClient.open(admin, [JOBS, ABORTS]);
    for (const [topic, count] of topics)
      for (const index of range(count)) assert.equal(await client.send(topic, index, records), "");
  });
}

/** The brokers must have been killed after `prepareHistory`. */
export async function writeHistory(group: NodeGroup, producers: number, aborted: number): Promise<void> {
  const ports = await recordPorts();
  const nowMs = Date.now();
  const jobs = producers / JOB_PARTITIONS;
  append(
    group,
    range(JOB_PARTITIONS).map((index) => `${JOBS}-${index}`),
    jobs,
    (at) => {
      const timestamp = Math.round(nowMs - (365 - (363 * at) / jobs) * DAY_MS);
      return buildBatch(
        { timestamp, producerId: FIRST_PRODUCER + at, producerEpoch: 0, baseSequence: 0 },
        RECORDS,
        ports,
      );
    },
  );
  const producer = { timestamp: nowMs, producerId: FIRST_PRODUCER - 1, producerEpoch: 0 };
  append(group, [`${ABORTS}-0`], 2 * aborted, (at) =>
    at % 2 === 0
      ? buildBatch({ ...producer, baseSequence: at / 2, isTransactional: true }, RECORDS, ports)
      : buildEndTransactionMarker({ ...producer, coordinatorEpoch: 0, commit: false }, ports),
  );
}

function append(
  group: NodeGroup,
  folders: readonly string[],
  count: number,
  batchAt: (at: number) => Uint8Array,
): void {
  const paths = group.nodes.flatMap(({ plan }) =>
    folders.map((folder) => join(plan.dataDir, folder, `${"0".repeat(20)}.log`)),
  );
  const leaderEpoch = readFileSync(paths[0]).subarray(LEADER_EPOCH_AT, LEADER_EPOCH_AT + 4);
  for (let first = 0; first < count; first += BATCHES_PER_WRITE) {
    const batches = range(Math.min(BATCHES_PER_WRITE, count - first)).map((each) => {
      const batch = batchAt(first + each);
      writeInt64(batch, 0, 1 + first + each);
      batch.set(leaderEpoch, LEADER_EPOCH_AT);
      return batch;
    });
    const bytes = Buffer.concat(batches);
    for (const path of paths) appendFileSync(path, bytes);
  }
}
