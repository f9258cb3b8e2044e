import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { kafkaJars } from "../../../src/cluster/engines/kafka.ts";
import { javaCommand, unlessJava } from "../../support/java-programs.ts";
import { repositoryRoot } from "../../support/repository.ts";
import {
  goProgram,
  npmPackage,
  pythonClients,
  pythonPath,
  pythonSkipReason,
  toolSkipReason,
} from "../../support/tools.ts";

/** One consumer, which reads partition 0 of several topics. */
export interface Job {
  readonly bootstrapServers: string;
  readonly isCommitted: boolean;
  /** A group that has the offsets at which to begin; null to assign the partitions. */
  readonly group: string | null;
  /** Limit for the records of a partition in one fetch. */
  readonly maxBytes: number;
  /** The first offset by topic; −2 for the start of the log. */
  readonly topics: ReadonlyMap<string, number>;
}

export interface Received {
  readonly offset: number;
  readonly key: string;
  readonly value: string;
}

export interface Client {
  /** Ends with "-share" for a share consumer. */
  readonly name: string;
  readonly skip: string | false;
  /** Installs the client, and returns its program. */
  program(): Promise<Program>;
}

interface Program {
  readonly command: readonly string[];
  readonly env?: Record<string, string>;
}

const FOLDER = join(repositoryRoot(), "test", "interop", "log-shapes");
const NODE_READER = fileURLToPath(new URL("read-node.ts", import.meta.url));

export const CLIENTS: readonly Client[] = [
  ...["java", "java-share"].map((name) => ({
    name,
    skip: unlessJava,
    program: async () => ({
      command: [...(await javaCommand(join(FOLDER, "ReadShapes.java"), "ReadShapes", `${await kafkaJars()}/*`)), name],
    }),
  })),
  ...["librdkafka", "librdkafka-share", "aiokafka", "kafka-python"].map((name) => ({
    name,
    skip: pythonSkipReason(),
    program: async () => ({
      command: ["python3", join(FOLDER, "read_shapes.py"), name],
      env: pythonPath(await pythonClients()),
    }),
  })),
  ...["kafka-go", "sarama", "franz-go"].map((name) => ({
    name,
    skip: toolSkipReason("go", "version"),
    program: async () => ({ command: [await goProgram(), "shapes", name] }),
  })),
  { name: "kafkajs", skip: false, program: async () => ({ command: [process.execPath, NODE_READER, "kafkajs"] }) },
  {
    name: "platformatic",
    skip: false,
    program: async () => ({ command: [process.execPath, NODE_READER, await npmPackage("@platformatic/kafka@2.20.0")] }),
  },
];

/**
 * A process that runs a consumer for each job, until its standard input ends. Each job is one argument:
 *
 *     INDEX BOOTSTRAP committed|uncommitted GROUP|- MAX_BYTES TOPIC:OFFSET …
 *
 * For each record, the program prints "INDEX TOPIC OFFSET KEY VALUE", with the key and value in hex. It exits at an error.
 */
export class Reader {
  /** The end of the output, once the process has exited. */
  failure: string | null = null;
  private readonly child: ChildProcess;
  private readonly received = new Map<string, Received[]>();

  constructor({ command: [file, ...args], env }: Program, jobs: readonly Job[]) {
    const words = jobs.map(({ bootstrapServers, isCommitted, group, maxBytes, topics }, index) => {
      const starts = [...topics].map((start) => start.join(":"));
      return [index, bootstrapServers, isCommitted ? "committed" : "uncommitted", group ?? "-", maxBytes, ...starts];
    });
    const child = spawn(file, [...args, ...words.map((each) => each.join(" "))], { env: { ...process.env, ...env } });
    this.child = child;
    let stderr = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      if (stderr.length < 1500) stderr += text.slice(0, 1500);
    });
    createInterface({ input: child.stdout }).on("line", (line) => {
      const [job, topic, offset, ...texts] = line.split(" ");
      const [key, value] = texts.map((hex) => Buffer.from(hex, "hex").toString("latin1"));
      this.records(Number(job), topic).push({ offset: Number(offset), key, value });
    });
    child.once("error", (error) => {
      this.failure = error.message;
    });
    child.once("close", (code) => {
      this.failure = `exited with code ${code}: ${stderr}`;
    });
  }

  records(job: number, topic: string): Received[] {
    const records = this.received.get(`${job} ${topic}`) ?? [];
    this.received.set(`${job} ${topic}`, records);
    return records;
  }

  stop(): void {
    this.child.kill("SIGKILL");
  }
}
