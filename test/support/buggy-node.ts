import { assert } from "../../src/core/base/assert.ts";
import type { ReplayedRecord } from "../../src/core/coordinator/shard.ts";
import { ShardLoader } from "../../src/core/coordinator/shard-loader.ts";
import { GroupShard } from "../../src/core/groups/group-shard.ts";
import { FetchOperation } from "../../src/core/replication/operations/fetch-operation.ts";
import { Request } from "../../src/core/server/front/request.ts";
import { SharePartition } from "../../src/core/shares/share-partition.ts";
import { Compaction } from "../../src/core/storage/compaction/compaction.ts";
import { Log } from "../../src/core/storage/log.ts";
import { LogManager } from "../../src/core/storage/log-manager.ts";
import { LogReader } from "../../src/core/storage/log-reader.ts";
import { Segment } from "../../src/core/storage/segment.ts";
import { RemoteReader } from "../../src/core/tiers/remote-reader.ts";
import { SegmentCopier } from "../../src/core/tiers/segment-copier.ts";
import { serveNode } from "../../src/runtime/process/serve-node.ts";
import { replaceMethod } from "../../src/sim/planted/plant.ts";

// Runs a node with a bug in each kind of job, which a name or a value triggers. The last argument is its config file.

/** Makes a method throw after it has done its work, so that it leaves changed state behind. */
function plant(
  type: { prototype: object },
  name: string,
  isTriggered: (self: never, ...args: never[]) => boolean,
): void {
  replaceMethod(
    type,
    name,
    (original) =>
      function (this: never, ...args: never[]) {
        const result = original.apply(this, args);
        assert(!isTriggered(this, ...args), "planted");
        return result;
      },
  );
}

const isOf =
  (topic: string) =>
  ({ log }: { log: Log }): boolean =>
    log.topic === topic;
const contains =
  (text: string) =>
  (_: unknown, { value }: ReplayedRecord): boolean =>
    value !== null && Buffer.from(value).includes(text);

plant(Compaction, "onFiltered", isOf("bad-compaction"));
plant(Segment, "retentionTimestamp", ({ path }: Segment) => path.includes("bad-retention"));
// A read must fail before it goes to the disk, which would complete it a second time.
replaceMethod(
  LogReader,
  "begin",
  (original) =>
    function (this: { log: Log }, read: never) {
      assert(this.log.topic !== "bad-read", "planted");
      return original.call(this, read);
    },
);
plant(SegmentCopier, "copyFrom", isOf("bad-upload"));
plant(RemoteReader, "spanAt", (_, log: Log) => log.topic === "bad-remote");
plant(SharePartition, "acquire", ({ partition }: SharePartition) => partition.topic === "bad-share");
plant(
  FetchOperation,
  "addResult",
  (fetch: { maxWaitMs: number; isOverdue: boolean }) => fetch.maxWaitMs === 42 && fetch.isOverdue,
);
plant(GroupShard, "replay", contains("bad-write"));
plant(ShardLoader, "replay", contains("bad-load"));
plant(Log, "updateConfig", ({ config }: Log) => config.segmentJitterMs === 4242);
plant(LogManager, "reconfigure", ({ context }: LogManager) => context.config.cleaner.backoffMs === 4242);
replaceMethod(
  Request,
  "respond",
  (original) =>
    function (this: Request, response: never) {
      assert(this.api.name !== "Produce" || !JSON.stringify(response).includes("bad-request"), "planted");
      original.call(this, response);
    },
);

await serveNode({ config: process.argv.at(-1), set: [] }, { saveCode() {} });
