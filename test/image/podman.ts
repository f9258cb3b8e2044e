// Runs podman in namespaces of its own. It has no route to a registry, its ports and storage are
// private, and everything that it has started ends with it.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before } from "node:test";
import { fileURLToPath } from "node:url";
import { read } from "../house/source.ts";
import { shellExamplesOf } from "../package/guide-examples.ts";
import { root, run, skipReason } from "../package/newcomer.ts";
import { until } from "../support/cluster.ts";
import { condaPackage, toolSkipReason } from "../support/tools.ts";

/** Reason to skip tests of the image; false if they can run, or must because this is CI. */
export const unlessPodman = (process.env.CI !== "true" && skipReason) || toolSkipReason("podman", "--version");

export const IMAGE = `localhost/holdfast:${JSON.parse(read("package.json")).version}`;
export const READY = "Kafka Server started";
/** The lines of each shell example in docs/guide/containers.md. */
export const GUIDE = shellExamplesOf("containers").map((code) => code.replaceAll("\\\n", "").trim().split("\n"));

const SOCKET = "/run/podman.sock";
const TIMEOUT_MS = 180_000;
/** crun rejects hybrid cgroups, and the default limit of open files may be more than the kernel grants. */
const CONFIG = `
[containers]
default_ulimits = ["nofile=20000:20000", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "/run/networks"
`;
const SERVICE = `
ip link set lo up
mkdir -p /var/lib/containers
for folder in /run /dev/shm /var/lib/containers; do mount -t tmpfs tmpfs $folder; done
podman system service --time=0 unix://${SOCKET} &
until [ -S ${SOCKET} ]; do kill -0 $!; sleep 0.1; done
echo listening
wait`;

/** A running process, with its standard output and standard error in one log. */
export class Logged {
  readonly child: ChildProcess;
  readonly ended: Promise<number | null>;
  log = "";
  private hasEnded = false;

  constructor([file, ...args]: readonly string[], env: NodeJS.ProcessEnv) {
    this.child = spawn(file, args, { env });
    for (const stream of [this.child.stdout, this.child.stderr]) stream?.on("data", (chunk) => (this.log += chunk));
    this.ended = once(this.child, "close").then(([code]) => {
      this.hasEnded = true;
      return code;
    });
  }

  async untilLogged(text: string, timeoutMs = TIMEOUT_MS): Promise<void> {
    await until(text, timeoutMs, async () => this.hasEnded || this.log.includes(text) || assert.fail(this.log));
    assert.ok(this.log.includes(text), this.log);
  }

  async output(): Promise<string> {
    assert.equal(await this.ended, 0, this.log);
    return this.log;
  }
}

/** Builds the image as the guide says, unless HOLDFAST_TEST_IMAGE names one. Returns the path of the archive. */
export function buildImage(folder: string): string {
  return (
    process.env.HOLDFAST_TEST_IMAGE ?? run(root, "sh", "-c", GUIDE[0][0].replace("dist/release", `'${folder}'`)).trim()
  );
}

/** Podman with the image loaded. It runs from the first to the last test of the suite that creates it. */
export class Podman {
  /** Working directory of the programs. */
  folder = "";
  archive = "";
  private env: NodeJS.ProcessEnv = {};
  private service: Logged | null = null;

  constructor() {
    before(() => this.start());
    after(() => this.stop());
  }

  private async start(): Promise<void> {
    this.folder = mkdtempSync(join(tmpdir(), "holdfast-podman-"));
    this.archive = buildImage(this.folder);
    const config = join(this.folder, "containers.conf");
    writeFileSync(config, CONFIG);
    const { PATH, TMPDIR } = process.env;
    this.env = { PATH, TMPDIR, HOME: this.folder, CONTAINERS_CONF: config, DOCKER_HOST: `unix://${SOCKET}` };
    const namespaces = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"];
    this.service = new Logged(["unshare", ...namespaces, "sh", "-ec", SERVICE], this.env);
    await this.service.untilLogged("listening");
    await this.command("load", "--input", this.archive);
  }

  private async stop(): Promise<void> {
    try {
      await this.removeContainers();
    } finally {
      this.service?.child.kill("SIGKILL");
      await this.service?.ended;
      rmSync(this.folder, { recursive: true, force: true });
    }
  }

  /** The socket of Docker's API, as seen from outside the namespaces. */
  get socket(): string {
    return `/proc/${this.service?.child.pid}/root${SOCKET}`;
  }

  /** Starts a program of this machine where it reaches podman and the published ports. */
  run(command: readonly string[], env: NodeJS.ProcessEnv = {}): Logged {
    const from = `/proc/${this.service?.child.pid}/ns`;
    const namespaces = [`--net=${from}/net`, `--mount=${from}/mnt`, `--pid=${from}/pid_for_children`];
    return new Logged(["nsenter", ...namespaces, `--wdns=${this.folder}`, ...command], { ...this.env, ...env });
  }

  /** Runs a command of podman, and returns its output. */
  command(...args: string[]): Promise<string> {
    return this.run(["podman", ...args]).output();
  }

  /** Runs Docker Compose, and returns its output. */
  async compose(...args: string[]): Promise<string> {
    const program = join(await condaPackage("docker-compose", "5.5.1"), "bin", "docker-compose");
    return this.run([program, ...args]).output();
  }

  /** Runs a line of shell in a running container, and returns its output. */
  shell(container: string, line: string): Promise<string> {
    return this.command("exec", container, "sh", "-ec", line);
  }

  /** Waits until the container's health check passes. Without systemd, podman does not run it by itself. */
  async untilHealthy(container: string): Promise<void> {
    let problem = "";
    await until(`${container} is healthy`, TIMEOUT_MS, async () => {
      const check = this.run(["podman", "healthcheck", "run", container]);
      const code = await check.ended;
      if (/is not running|no defined healthcheck/.test(check.log)) problem = check.log;
      return code === 0 || problem !== "" || assert.fail(check.log);
    });
    if (problem !== "") assert.fail(problem + (await this.command("logs", container)));
  }

  async removeContainers(): Promise<void> {
    await this.command("rm", "--all", "--force", "--volumes", "--time=0");
  }

  /** Asserts that a client outside the containers can use transactions and groups. */
  async assertServesClients(address: string): Promise<void> {
    const client = fileURLToPath(new URL("client.ts", import.meta.url));
    assert.match(await this.run([process.execPath, client, address]).output(), /^hello$/m);
  }
}
