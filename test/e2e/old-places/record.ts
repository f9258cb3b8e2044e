// Records a place with an earlier commit's program: node test/e2e/old-places/record.ts COMMIT
import { join } from "node:path";
import { buildCommit } from "../../support/commit-build.ts";
import { type Recording, saveRecording } from "./recording.ts";
import { momentFrom, Site, stop } from "./site.ts";

const [commit] = process.argv.slice(2);
await using site = new Site(join((await buildCommit(commit, "the commit")).root, "bin", "holdfast.js"));
const orders: string[] = [];

/** Changes each kind of log, and returns the time after that. */
async function work(): Promise<number> {
  orders.push(`order-${orders.length}`);
  await site.out("produce", "orders", orders.at(-1) as string, "--partition", "0", "--transactional-id", "shop");
  await site.out("produce", "users", `version-${orders.length}`, "--key", "ada");
  return Date.now();
}

await site.out("format", ...(await site.config("node")), "--cluster-id", "MkU3OEVBNTcwNTJENDM2Qg");
const node = await site.serve("node");
await site.out("topic", "create", "orders", "--partitions", "2");
await site.out("topic", "create", "users", "--partitions", "1", "--config", "cleanup.policy=compact");
for (let night = 0; night < 3; night++) {
  await work();
  if (night === 1) await site.out("consume", "orders", "--from-beginning", "--group", "billing", "--max-messages", "2");
  await site.backup("create", "--keep", "2");
}
const choices = [["--id", "2"], []];
const isContinuous = /^ {2}follow /m.test(await site.out("backup", "--help"));
if (isContinuous) {
  const first = site.start("backup", "run", site.place, "--every", "1s", "--json");
  await momentFrom(first);
  const follow = site.start("backup", "follow", site.place, ...(await site.config("standby")), "--json");
  choices.push(["--at", new Date(await momentFrom(follow, await work())).toISOString()]);
  await stop(follow);
  await momentFrom(first, await work());
  await stop(first);
  // This writer makes a base at once, because the previous one is older than --base-every.
  const second = site.start("backup", "run", site.place, "--every", "1s", "--base-every", "1s", "--json");
  while ((await site.backup("list")).backups.length < 4) await momentFrom(second, await work());
  await momentFrom(second, await work());
  await stop(second);
  // This one is killed, so that its summary ends before its rounds.
  const third = site.start("backup", "run", site.place, "--every", "1s", "--json");
  await momentFrom(third);
  choices.push(["--at", new Date(await momentFrom(third, await work())).toISOString()]);
  await momentFrom(third, await work());
  third.child.kill("SIGKILL");
  await third.ended;
}
await stop(node);

const restores = [];
for (const choice of choices) restores.push({ choice, logs: await site.restored(...choice) });
let recording: Recording = {
  node: site.read("node"),
  orders,
  place: site.read("place"),
  list: await site.backup("list"),
  restores,
};
if (isContinuous) {
  const standby = site.read("standby");
  const { takenAt, restoredClusterId } = await site.backup("promote", ...(await site.config("standby")), "--force");
  const [promoted, promotedPlace] = [{ takenAt, restoredClusterId }, site.read("place")];
  recording = { ...recording, continuous: { standby, promotedPlace, promoted, promotedLogs: site.logsOf("standby") } };
}
saveRecording(commit, recording);
