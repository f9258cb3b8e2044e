// Runs an OCI image without an engine: umoci unpacks it, and bubblewrap isolates it.
import assert from "node:assert/strict";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { until } from "../support/cluster.js";
import { root, run, skipReason } from "./newcomer.js";

const missingTool = ["bwrap", "umoci"].find((tool) => spawnSync(tool, ["--version"]).status !== 0);
/** Reason to skip tests of the image; false if they can run, or must because this is CI. */
export const skipWithoutContainers =
  process.env.CI !== "true" && (skipReason ?? (missingTool !== undefined && `${missingTool} is not on the PATH`));

const HOSTS = "127.0.0.1 localhost\n127.0.0.10 kafka\n127.0.0.11 kafka-1\n127.0.0.12 kafka-2\n127.0.0.13 kafka-3\n";
const DATA = "/var/lib/kafka/data";
const TIMEOUT_MS = 120_000;

export interface ContainerOptions {
  /** Default: the image's command. */
  readonly command?: readonly string[];
  readonly variables?: Readonly<Record<string, string>>;
  /** Contents of files to mount, by path. */
  readonly files?: Readonly<Record<string, string>>;
  /** Folders of the image that are not mounted read-only, besides the data. They keep their owners. */
  readonly writable?: readonly string[];
}

/** The process that umoci derives from the image's configuration. */
interface ImageProcess {
  readonly user: { readonly uid: number; readonly gid: number };
  readonly args: readonly string[];
  readonly env: readonly string[];
  readonly cwd: string;
}

/** Unpacks an image's archive into `folder`, which other users can then enter. */
export function unpackImage(archive: string, tag: string, folder: string): void {
  mkdirSync(join(folder, "layout"));
  run(folder, "tar", "-xf", archive, "-C", "layout");
  run(folder, "umoci", "unpack", "--image", `layout:${tag}`, "bundle");
  for (const path of [tmpdir(), folder, join(folder, "bundle")]) chmodSync(path, statSync(path).mode | 0o001);
}

/** A running process, with its standard output and standard error in one log. */
export class Logged {
  readonly child: ChildProcess;
  readonly ended: Promise<number | null>;
  log = "";
  private info = "";
  private hasEnded = false;

  constructor([file, ...args]: readonly string[]) {
    this.child = spawn(file, args, { cwd: root, stdio: ["pipe", "pipe", "pipe", "pipe"] });
    for (const stream of [this.child.stdout, this.child.stderr]) stream?.on("data", (chunk) => (this.log += chunk));
    this.child.stdio[3]?.on("data", (chunk) => (this.info += chunk));
    this.ended = once(this.child, "close").then(([code]) => {
      this.hasEnded = true;
      return code;
    });
  }

  async untilLogged(text: string): Promise<void> {
    await until(text, TIMEOUT_MS, async () => this.hasEnded || this.log.includes(text) || assert.fail(this.log));
    assert.ok(this.log.includes(text), this.log);
  }

  async output(): Promise<string> {
    assert.equal(await this.ended, 0, this.log);
    return this.log;
  }

  /** Signals process 1 of a container, and returns the exit code. */
  stop(signal: NodeJS.Signals): Promise<number | null> {
    process.kill(JSON.parse(this.info)["child-pid"], signal);
    return this.ended;
  }
}

export interface Container {
  /** Runs the container's command, or `command` next to it. All runs share the container's folders. */
  run(command?: readonly string[]): Logged;
}

/** A network namespace that has only loopback addresses, with its containers. */
export class ContainerNetwork {
  private readonly folder: string;
  private readonly holder = new Logged([
    "unshare",
    "--net",
    "sh",
    "-c",
    "ip link set lo up && echo opened && exec cat",
  ]);
  private readonly started: Logged[] = [];

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Opens a network for the image that was unpacked into `folder`. */
  static async open(folder: string): Promise<ContainerNetwork> {
    const network = new ContainerNetwork(folder);
    await network.holder.untilLogged("opened");
    return network;
  }

  /** Runs a program of this machine in the network. */
  run(command: readonly string[]): Logged {
    this.started.unshift(new Logged(["nsenter", `--target=${this.holder.child.pid}`, "--net", ...command]));
    return this.started[0];
  }

  create({ command, variables = {}, files = {}, writable = [] }: ContainerOptions = {}): Container {
    const image: ImageProcess = JSON.parse(readFileSync(join(this.folder, "bundle", "config.json"), "utf8")).process;
    const rootfs = join(this.folder, "bundle", "rootfs");
    const own = mkdtempSync(join(this.folder, "container-"));
    chmodSync(own, 0o755);
    const copyOf = (path: string): string => join(own, path.replaceAll("/", "-"));
    const words = [
      ...["setpriv", `--reuid=${image.user.uid}`, `--regid=${image.user.gid}`, "--clear-groups"],
      ...["bwrap", "--unshare-all", "--share-net", "--as-pid-1", "--die-with-parent", "--info-fd", "3"],
      ...["--ro-bind", rootfs, "/", "--proc", "/proc", "--dev", "/dev", "--tmpfs", "/mnt"],
      ...["--hostname", "kafka", "--chdir", image.cwd, "--clearenv"],
    ];
    for (const path of [DATA, "/dev/shm", ...writable]) {
      run(own, "cp", "-a", join(rootfs, path === "/dev/shm" ? "/tmp" : path), copyOf(path));
      words.push("--bind", copyOf(path), path);
    }
    for (const [path, text] of Object.entries({ "/etc/hosts": HOSTS, ...files })) {
      // Bubblewrap cannot create a mount point on a read-only root.
      mkdirSync(dirname(join(rootfs, path)), { recursive: true });
      writeFileSync(join(rootfs, path), "");
      writeFileSync(copyOf(path), text, { mode: 0o755 });
      words.push("--ro-bind", copyOf(path), path);
    }
    for (const pair of [...image.env.map((each) => each.split("=")), ...Object.entries(variables)])
      words.push("--setenv", ...pair);
    return { run: (args = command ?? image.args) => this.run([...words, ...args]) };
  }

  async close(): Promise<void> {
    for (const { child, ended } of [...this.started, this.holder]) {
      child.kill("SIGKILL");
      await ended;
    }
  }
}
