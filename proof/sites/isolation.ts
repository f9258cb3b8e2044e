// The proof runs itself again in network and mount namespaces of its own. They have no route out, and the kernel
// removes their devices, rules and mounts however the proof ends.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";

/** Address of the name server. All addresses are from the range that RFC 2544 reserves for tests. */
export const ROUTER = "198.18.0.1";
const HANDOVER_VARIABLE = "PROOF_HANDOVER";
const UNSHARE = ["--net", "--mount"];
const TRIAL = `ip link add trial0 type veth peer name trial1
tc qdisc add dev trial0 root tbf rate 1mbit burst 4k latency 50ms
nft 'add table ip t; add chain ip t c { type nat hook output priority -100; }'
mount --bind /dev/null /etc/resolv.conf
echo 1 > /proc/sys/net/ipv4/ip_forward
nsenter --version; ss --version; python3 --version; ls /dev/net/tun`;

/** Returns why this machine cannot run the proof in namespaces; null if it can. */
export function namespaceProblem(): string | null {
  const needs = "namespaces need root on Linux, util-linux, iproute2, nftables and Python 3";
  if (process.platform !== "linux" || process.getuid?.() !== 0) return needs;
  const { status, stderr, error } = spawnSync("unshare", [...UNSHARE, "sh", "-ec", TRIAL], { encoding: "utf8" });
  return status === 0 ? null : `${needs} (${error?.message ?? stderr.trim()})`;
}

/** Runs this program again in new namespaces, where `enterIsolation` returns `handover`. Returns its exit code. */
export async function runIsolated(handover: string): Promise<number> {
  const env = { ...process.env, [HANDOVER_VARIABLE]: handover };
  const child = spawn("unshare", [...UNSHARE, ...process.argv], { env, stdio: ["pipe", "inherit", "inherit"] });
  const [code] = await once(child, "exit");
  return code ?? 1;
}

/** Makes this process's namespace a router, if `runIsolated` started it. Otherwise returns null. */
export function enterIsolation(onOrphaned: () => void): string | null {
  const handover = process.env[HANDOVER_VARIABLE];
  if (handover === undefined) return null;
  for (const kind of ["net", "mnt"]) {
    if (readlinkSync(`/proc/self/ns/${kind}`) === readlinkSync(`/proc/${process.ppid}/ns/${kind}`))
      throw new Error(`${HANDOVER_VARIABLE} is set, but only the proof itself may set it.`);
  }
  process.stdin.on("end", onOrphaned).resume().unref();
  execFileSync("ip", ["-batch", "-"], { input: `link set lo up\naddress add ${ROUTER}/32 dev lo\n` });
  setKernelOption("ipv4/ip_forward", 1);
  // Delayed packets return through another device than their sender's.
  for (const devices of ["all", "default"]) setKernelOption(`ipv4/conf/${devices}/rp_filter`, 0);
  setKernelOption("ipv4/conf/all/route_localnet", 1);
  redirectLookups();
  return handover;
}

/** Sets an option of this process's network namespace. */
export function setKernelOption(path: string, value: number): void {
  writeFileSync(`/proc/sys/net/${path}`, String(value));
}

function redirectLookups(): void {
  const files = {
    "resolv.conf": `nameserver ${ROUTER}\nsearch .\n`,
    "nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
    hosts: `127.0.0.1 localhost ${hostname()}\n`,
  };
  const folder = mkdtempSync(join(tmpdir(), "proof-etc-"));
  try {
    for (const [name, text] of Object.entries(files)) {
      writeFileSync(join(folder, name), text);
      if (existsSync(`/etc/${name}`)) execFileSync("mount", ["--bind", join(folder, name), `/etc/${name}`]);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  // The machine's name cache would ask the machine's name server.
  if (existsSync("/var/run/nscd")) execFileSync("mount", ["-t", "tmpfs", "none", "/var/run/nscd"]);
}
