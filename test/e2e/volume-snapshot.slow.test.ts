import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { engine } from "../support/cluster.ts";
import { DamagedNodes, NODES } from "../support/damaged-nodes.ts";
import { repositoryRoot } from "../support/repository.ts";

const skip = (engine !== "holdfast" || process.platform !== "linux") && "needs Holdfast's brokers and GNU cp";
const guide = readFileSync(join(repositoryRoot(), "docs/guide/backup.md"), "utf8");
const [MARK_AS_COPY] = /^find "\$VOLUME"[^`]+/m.exec(guide) ?? assert.fail("the guide has no command");

function run(directory: string, script: string): void {
  execFileSync("sh", ["-ec", script], { env: { ...process.env, VOLUME: directory } });
}

/** Returns a function that reverts a directory. As on a block device, the files keep their identity. */
function takeSnapshot(directory: string): () => void {
  run(directory, 'cp -al "$VOLUME" "$VOLUME.inodes"; cp -a "$VOLUME" "$VOLUME.bytes"');
  return () => run(directory, 'rm -r "$VOLUME"; mv "$VOLUME.inodes" "$VOLUME"; cp -a "$VOLUME.bytes/." "$VOLUME"');
}

test("a volume snapshot that is restored as the guide says loses nothing, although a second node lags", {
  skip,
}, async () => {
  await using nodes = await DamagedNodes.start();
  await nodes.fill();
  await nodes.stop(2);
  const revert = takeSnapshot(nodes.directoryOf(2));
  await nodes.startAndServe(2);
  await nodes.untilInSync();
  await nodes.stop(3);
  await nodes.produce(50);
  await nodes.stop(2, 1);
  revert();
  run(nodes.directoryOf(2), MARK_AS_COPY);
  await nodes.startWithoutThird(2, 3);
  await nodes.launch(1);
  await nodes.untilServing(NODES);
  await nodes.assertRepaired();
});

test("snapshots of all volumes from different moments are restored up to the newest", { skip }, async () => {
  await using nodes = await DamagedNodes.start();
  await nodes.fill();
  const reverts: (() => void)[] = [];
  for (const id of NODES) {
    await nodes.produce(10);
    await nodes.stop(id);
    reverts.push(takeSnapshot(nodes.directoryOf(id)));
    await nodes.startAndServe(id);
    await nodes.untilInSync();
  }
  await nodes.reboot();
  for (const revert of reverts) revert();
  for (const id of NODES) run(nodes.directoryOf(id), MARK_AS_COPY);
  await nodes.startAndServe(...NODES);
  await nodes.assertRepaired();
});
