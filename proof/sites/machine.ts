import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import type { BrokerCommand } from "../../src/cluster/engine.ts";

const FIRST_SUFFIX = 10;
const NOBODYS_MAC = "02:00:00:00:00:01";

/** Runs a shell script on the router, and returns its output. */
export async function onRouter(script: string): Promise<string> {
  return (await promisify(execFile)("sh", ["-ec", script])).stdout;
}

/** Starts a program that prints a line once it is ready, and ends with its standard input. */
export async function startHelper(file: string, args: readonly string[]): Promise<ChildProcess> {
  const child = spawn(file, args, { stdio: ["pipe", "pipe", "inherit"] });
  await Promise.all([once(child, "spawn"), once(child.stdout, "readable")]);
  if (child.stdout.read() === null) throw new Error(`${file} ${args.join(" ")} did not start.`);
  return child;
}

/** A network namespace with a subnet of its own, and one link to the router. */
export class Machine {
  readonly subnet: string;
  /** The router's end of the link. The machine's end is eth0. */
  readonly device: string;
  private readonly prefix: string;
  private readonly holder: ChildProcess;
  private suffix = FIRST_SUFFIX;

  private constructor(number: number, holder: ChildProcess) {
    this.prefix = `198.18.${number}`;
    this.subnet = `${this.prefix}.0/24`;
    this.device = `link${number}`;
    this.holder = holder;
  }

  static async create(number: number): Promise<Machine> {
    const machine = new Machine(number, await startHelper("unshare", ["--net", "sh", "-c", "echo; exec cat"]));
    const { device, prefix, holder } = machine;
    await onRouter(`ip link add ${device} up type veth peer name eth0 netns ${holder.pid}
      ip address add ${prefix}.1/24 dev ${device}`);
    // Without offloading, the router sees packets of the sizes that a wire carries.
    await machine.run(`ip link set lo up; ip link set eth0 gso_max_segs 1 up; ip address add ${prefix}.2/24 dev eth0`);
    await machine.takeAddress();
    return machine;
  }

  get address(): string {
    return `${this.prefix}.${this.suffix}`;
  }

  place(command: BrokerCommand): BrokerCommand {
    const args = ["--net", "--target", String(this.holder.pid), command.file, ...command.args];
    return { ...command, file: "nsenter", args };
  }

  /** Runs a shell script on this machine, and returns its output. */
  async run(script: string): Promise<string> {
    const { file, args } = this.place({ file: "sh", args: ["-ec", script], env: {} });
    return (await promisify(execFile)(file, args)).stdout;
  }

  /** Starts a program that connects to an address, and returns what it receives. The caller must kill it. */
  startEcho(address: string, port: number): Promise<ChildProcess> {
    const program = `const socket = net.connect(${port}, "${address}", () => console.log());
      socket.on("error", () => process.exit()).pipe(socket);
      process.stdin.on("end", () => process.exit()).resume();`;
    const { file, args } = this.place({ file: process.execPath, args: ["--eval", program], env: {} });
    return startHelper(file, args);
  }

  /** Makes a port of this machine's loopback address reachable on that of the router. */
  async forwardLoopback(port: number): Promise<void> {
    const chain = (hook: string, rule: string): string =>
      `chain on_${hook} { type nat hook ${hook} priority -100; tcp dport ${port} ${rule}; };`;
    const outgoing = chain("output", `ip daddr 127.0.0.1 dnat to ${this.prefix}.2`);
    await onRouter(`nft 'table ip ${this.device} { ${outgoing} ${chain("postrouting", "masquerade")} }'`);
    await this.run(`echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet
      nft 'table ip loopback { ${chain("prerouting", "dnat to 127.0.0.1")} }'`);
  }

  /** Replaces the address. Packets for the old one vanish, so no peer learns that its connections are gone. */
  async move(): Promise<void> {
    await onRouter(`ip neighbour replace ${this.address} dev ${this.device} lladdr ${NOBODYS_MAC} nud permanent`);
    await this.run(`ip address delete ${this.address}/32 dev eth0`);
    this.suffix++;
    await this.takeAddress();
  }

  async remove(): Promise<void> {
    // The kernel removes a namespace in the background, but the next cluster needs the device's name at once.
    await onRouter(`ip link delete ${this.device}`);
    this.holder.kill("SIGKILL");
  }

  private async takeAddress(): Promise<void> {
    await this.run(`ip address add ${this.address}/32 dev eth0
      ip route replace 198.18.0.0/16 via ${this.prefix}.1 src ${this.address}`);
  }
}
