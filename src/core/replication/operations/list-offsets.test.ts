import assert from "node:assert/strict";
import { test } from "node:test";
import { errorName } from "../../protocol/errors.ts";
import { TestReplicas, TOPIC } from "../replica-manager.test.support.ts";
import { ListOffsetsQuery, type OffsetReader, OffsetSpec } from "./list-offsets.ts";

class TestQuery extends ListOffsetsQuery {
  isListed = false;

  override onListed(): void {
    this.isListed = true;
  }
}

/** Returns the offset, or the name of the error. */
function queryOffset(
  replicas: TestReplicas,
  reader: OffsetReader,
  timestamp: number = OffsetSpec.LATEST,
  version = 11,
): number | string {
  const query = new TestQuery();
  if (!query.begin(replicas.manager, TOPIC, 0, -1, timestamp, reader, version)) {
    replicas.ports.settle();
    assert.ok(query.isListed);
  }
  return query.error === 0 ? query.offset : errorName(query.error);
}

const ANY_TIME = 0;

test("a new leader reports the end of the log only after all records from earlier epochs are committed", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  replicas.append(1);
  replicas.ports.settle();
  assert.equal(queryOffset(replicas, "uncommitted"), 0, "there are no records before the first epoch");
  replicas.change({ leader: 1 });
  for (const reader of ["uncommitted", "committed"] as const) {
    for (const timestamp of [OffsetSpec.LATEST, OffsetSpec.MAX_TIMESTAMP, ANY_TIME]) {
      assert.equal(queryOffset(replicas, reader, timestamp), "OFFSET_NOT_AVAILABLE", `${reader}, ${timestamp}`);
      assert.equal(queryOffset(replicas, reader, timestamp, 5), "OFFSET_NOT_AVAILABLE");
      assert.equal(queryOffset(replicas, reader, timestamp, 4), "LEADER_NOT_AVAILABLE");
    }
    assert.equal(queryOffset(replicas, reader, OffsetSpec.EARLIEST), 0);
  }
  assert.equal(queryOffset(replicas, "follower"), 1);
  assert.equal(queryOffset(replicas, "debug"), 1);
  for (const id of [2, 3]) replicas.replicaFetch(id, 1);
  assert.equal(queryOffset(replicas, "uncommitted"), 1);
  assert.equal(queryOffset(replicas, "uncommitted", ANY_TIME), 0);
});

test("an open transaction from an earlier leader epoch holds back only read_committed offsets", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  replicas.append(1);
  replicas.append(1, "y", { producerId: 9, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  replicas.ports.settle();
  replicas.change({ leader: 1 });
  for (const id of [2, 3]) replicas.replicaFetch(id, 2);
  assert.equal(queryOffset(replicas, "uncommitted"), 2);
  assert.equal(queryOffset(replicas, "committed"), 1);
  assert.equal(queryOffset(replicas, "committed", 1_700_000_000_000), 0);
});
