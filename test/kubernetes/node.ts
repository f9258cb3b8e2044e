// Runs a Kubernetes of one node in namespaces of its own. It has no route out, cannot change the kernel's settings,
// and everything that it has started ends with it.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { Logged } from "../image/podman.ts";
import { repositoryRoot } from "../support/repository.ts";
import { CACHE, condaPackage, createOnce } from "../support/tools.ts";

const CONDA_PACKAGES = {
  "kubernetes-server": "1.34.3",
  "kubernetes-node": "1.34.3",
  "kubernetes-client": "1.34.3",
  "kubernetes-helm": "4.2.0",
  etcd: "3.4.16",
  coredns: "1.8.4",
};
/** These packages are only unpacked, because installing containerd would start it. */
const UNPACK = `
apt-get download -qq containerd containernetworking-plugins catatonit
for file in *.deb; do dpkg-deb --extract "$file" . && rm "$file"; done`;
/** Each namespace's option, and its file in /proc. */
const NAMESPACES = { user: "user", net: "net", mount: "mnt", pid: "pid_for_children", uts: "uts", ipc: "ipc" };

const execute = promisify(execFile);

export class KubernetesNode {
  /** The node's state, and the working directory of the programs. */
  folder = "";
  private env: NodeJS.ProcessEnv = {};
  private init: Logged | null = null;

  async start(): Promise<void> {
    assert.equal(process.getuid?.(), 0, "Only root can map the pods' users into a namespace.");
    const debian = await createOnce(join(CACHE, "containerd"), async (cwd) => {
      await execute("sh", ["-ec", UNPACK], { cwd });
    });
    const paths = [join(debian, "usr", "bin")];
    for (const [name, version] of Object.entries(CONDA_PACKAGES))
      paths.push(join(await condaPackage(name, version), "bin"));
    this.folder = mkdtempSync(join(tmpdir(), "holdfast-kubernetes-"));
    const PATH = [...paths, process.env.PATH].join(delimiter);
    this.env = { PATH, HOME: this.folder, KUBECONFIG: join(this.folder, "kubeconfig") };
    const options = [...Object.keys(NAMESPACES), "mount-proc", "kill-child", `wd=${this.folder}`];
    const script = join(repositoryRoot(), "test", "kubernetes", "node.sh");
    // The script gets its capabilities only if it starts after the users are mapped.
    const command = ["sh", "-ec", 'echo unshared; read line; exec bash "$0" "$1"', script, debian];
    this.init = new Logged(["unshare", ...options.map((name) => `--${name}`), ...command], this.env);
    await this.init.untilLogged("unshared");
    for (const map of ["uid_map", "gid_map"]) writeFileSync(`/proc/${this.init.child.pid}/${map}`, "0 0 65536");
    this.init.child.stdin?.write("mapped\n");
    await this.init.untilLogged("The node is ready.", 600_000);
  }

  async stop(): Promise<void> {
    this.init?.child.kill("SIGKILL");
    await this.init?.ended;
    // The kernel may still be ending processes that write there.
    if (this.folder !== "") rmSync(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }

  /** Writes text, or an object as JSON, to a file for the programs. Returns its name. */
  save(name: string, content: string | object): string {
    writeFileSync(join(this.folder, name), typeof content === "string" ? content : JSON.stringify(content));
    return name;
  }

  /** Starts a program of this machine where it reaches the pods and Services by their names. */
  spawn(command: readonly string[], env: NodeJS.ProcessEnv = {}): Logged {
    return new Logged(["nsenter", ...this.entry, ...command], { ...this.env, ...env });
  }

  /** Runs a program there, and returns its standard output. Throws with all output if it fails. */
  async run(...command: string[]): Promise<string> {
    const { stdout } = await execute("nsenter", [...this.entry, ...command], {
      env: this.env,
      maxBuffer: 2 ** 28,
    }).catch((error) => assert.fail(`${command.join(" ")} failed (${error.code}):\n${error.stdout}${error.stderr}`));
    return stdout.trim();
  }

  private get entry(): string[] {
    const from = `/proc/${this.init?.child.pid}/ns`;
    return [...Object.entries(NAMESPACES).map(([name, file]) => `--${name}=${from}/${file}`), `--wdns=${this.folder}`];
  }
}
