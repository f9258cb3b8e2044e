// Manages a test run's temporary folder and the processes that use it.
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, rmSync } from "node:fs";

/** Time allowed for clusters to stop cleanly, in ms. Any remaining processes are then killed. */
const STOP_MS = 5000;
const POLL_MS = 50;

/**
 * Terminates all processes whose environment mentions the folder, and removes the folder. On
 * systems without /proc, only `child` is terminated. Clusters then stop by themselves, because the
 * test that started them has exited.
 */
export async function clearScratch(folder, child) {
  child.kill("SIGTERM");
  const begin = Date.now();
  const signalled = new Set();
  for (let remaining = processesWith(folder); remaining.length > 0; remaining = processesWith(folder)) {
    const isLate = Date.now() - begin > STOP_MS;
    for (const pid of remaining) if (isLate || !signalled.has(pid)) end(pid, isLate ? "SIGKILL" : "SIGTERM");
    for (const pid of remaining) signalled.add(pid);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  removeScratch(folder);
}

export function removeScratch(folder) {
  for (const path of mountsBelow(folder)) spawnSync("umount", ["-l", path]);
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}

function processesWith(folder) {
  return textsOf("/proc", /^\d+$/, "environ")
    .filter(({ name, text }) => Number(name) !== process.pid && text.includes(folder))
    .map(({ name }) => Number(name));
}

/**
 * Returns the small test file systems that are mounted below the folder. An interrupted test does
 * not unmount its file system.
 */
function mountsBelow(folder) {
  const mounts = textsOf("/proc", /^self$/, "mounts")[0]?.text ?? "";
  return mounts
    .split("\n")
    .map((line) => line.split(" ")[1] ?? "")
    .filter((path) => path.startsWith(`${folder}/`));
}

function textsOf(folder, pattern, file) {
  let names;
  try {
    names = readdirSync(folder).filter((name) => pattern.test(name));
  } catch {
    // Only Linux has /proc.
    return [];
  }
  return names.flatMap((name) => {
    try {
      return [{ name, text: readFileSync(`${folder}/${name}/${file}`, "utf8") }];
    } catch {
      // The process has just exited, or belongs to another user.
      return [];
    }
  });
}

function end(pid, signal) {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (error.code !== "ESRCH") throw error;
  }
}
