import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Acknowledged, Read } from "./history.ts";

/**
 * A test program that uses a Kafka client, in its own process. The programs of all languages take
 * the same arguments and print the same lines:
 *
 *     produce BOOTSTRAP TOPIC PARTITIONS COUNT BYTES CODEC PER_SECOND    "ack PARTITION OFFSET SEQUENCE" as each record is acknowledged
 *     read BOOTSTRAP TOPIC PARTITIONS COUNT                              "record PARTITION OFFSET SEQUENCE" until COUNT records were read
 *     committed BOOTSTRAP TOPIC PARTITIONS COUNT                         like read, but only committed records
 *     transact BOOTSTRAP TOPIC PARTITIONS COUNT ID                       COUNT transactions with one record per partition, "ack …" once committed;
 *                                                                        every third one is preceded by an aborted transaction
 *     group BOOTSTRAP TOPIC GROUP                                        "assigned PARTITION …", "record …"; until standard input ends
 *     share BOOTSTRAP TOPIC GROUP accept|hold                            "record … DELIVERY_COUNT", and "ack …" once it is accepted; until standard
 *                                                                        input ends. With "hold", the first records are never acknowledged
 *
 * and "done" at the end. Any other line reports an error. A record's value begins with its sequence
 * number in decimal and a space; its partition is the sequence number modulo PARTITIONS.
 */
export class ExchangeClient {
  readonly acknowledged: Acknowledged[] = [];
  readonly read: Read[] = [];
  /** Records that a share consumer received with a delivery count above 1. */
  readonly redelivered: Read[] = [];
  /**
   * Partitions assigned to a group member, in ascending order; null before the first assignment.
   */
  assigned: readonly number[] | null = null;
  /** Lines of the program's output that report errors. */
  readonly complaints: string[] = [];
  readonly ended: Promise<number>;
  private readonly child: ChildProcess;
  private readonly waiters: { count: number; resolve: () => void }[] = [];

  private constructor(command: string, child: ChildProcess) {
    this.child = child;
    let stderr = "";
    child.stderr?.on("data", (chunk: Buffer) => {
      stderr = (stderr + chunk.toString()).slice(-4000);
    });
    createInterface({ input: child.stdout as NodeJS.ReadableStream }).on("line", (line) => this.onLine(line));
    // A program that has exited does not read its standard input.
    child.stdin?.on("error", () => undefined);
    this.ended = new Promise((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code) => {
        if (code === 0) resolve(0);
        else reject(new Error(`${command} exited with code ${code}: ${stderr}`));
      });
    });
    // Callers that wait for an acknowledgement receive the failure, so it must not be reported as
    // an unhandled rejection.
    this.ended.catch(() => undefined);
  }

  static start(command: string, args: readonly string[], env: Record<string, string> = {}): ExchangeClient {
    const options = { stdio: "pipe", env: { ...process.env, ...env } } as const;
    return new ExchangeClient(command, spawn(command, args, options));
  }

  /** Resolves once `count` records have been acknowledged; rejects if the program exits first. */
  untilAcknowledged(count: number): Promise<void> {
    if (this.acknowledged.length >= count) return Promise.resolve();
    return Promise.race([
      new Promise<void>((resolve) => this.waiters.push({ count, resolve })),
      this.ended.then(() => {
        if (this.acknowledged.length < count)
          throw new Error(`only ${this.acknowledged.length} of ${count} were acknowledged`);
      }),
    ]);
  }

  /** Makes a member leave its group, and waits until the program has exited. */
  async leave(): Promise<void> {
    this.child.stdin?.end();
    await this.ended;
  }

  stop(): void {
    this.child.kill("SIGKILL");
  }

  private onLine(line: string): void {
    const [kind, ...numbers] = line.split(" ");
    const [partition, offset, sequence, deliveryCount] = numbers.map(Number);
    if (kind === "record" && deliveryCount > 1) this.redelivered.push({ partition, offset, sequence });
    if (kind === "ack") this.acknowledged.push({ partition, offset, sequence });
    else if (kind === "record") this.read.push({ partition, offset, sequence });
    else if (kind === "assigned") {
      const partitions = numbers.filter((word) => word !== "").map(Number);
      this.assigned = partitions.sort((a, b) => a - b);
    } else if (kind !== "done") this.complaints.push(line);
    for (const waiter of this.waiters) if (this.acknowledged.length >= waiter.count) waiter.resolve();
  }
}
