import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseS3Location } from "../../src/backup/s3-location.ts";
import { S3Client } from "../../src/runtime/objects/s3-client.ts";
import { until } from "./cluster.ts";
import { freePorts } from "./node-group.ts";
import { condaPackage } from "./tools.ts";

const VERSION = "4.18";
export const S3_KEYS = { accessKeyId: "test-key", secretAccessKey: "test-secret" };
export const BUCKET = "segments";

export interface S3Server {
  readonly endpoint: string;
  readonly pid: number;
  /** Returns the keys in the bucket. */
  keys(): Promise<string[]>;
  get(key: string): Promise<Buffer>;
  put(key: string, text: string): Promise<void>;
  stop(): Promise<void>;
}

/** Installs SeaweedFS from conda-forge, and starts it on the loopback address with one empty bucket. */
export async function startS3Server(): Promise<S3Server> {
  const installed = await condaPackage("seaweedfs", VERSION);
  const directory = await mkdtemp(join(tmpdir(), "holdfast-s3-"));
  const credentials = [{ accessKey: S3_KEYS.accessKeyId, secretKey: S3_KEYS.secretAccessKey }];
  const identities = [{ name: "test", credentials, actions: ["Admin", "Read", "List", "Write"] }];
  await writeFile(join(directory, "s3.json"), JSON.stringify({ identities }));
  const { brokers: ports, controllers: grpcPorts } = await freePorts(4);
  const args = [
    ...["server", "-s3", `-s3.config=${join(directory, "s3.json")}`, `-dir=${directory}`],
    ...["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3.ip.bind=127.0.0.1", "-s3.port.iceberg=0"],
    ...["-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=400", "-volume.minFreeSpace=0"],
    ...["s3", "filer"].map((part) => `-${part}.localSocket=${join(directory, `${part}.sock`)}`),
    ...["s3", "master", "volume", "filer"].flatMap((part, index) => [
      `-${part}.port=${ports[index]}`,
      `-${part}.port.grpc=${grpcPorts[index]}`,
    ]),
  ];
  const child = spawn(join(installed, "bin", "weed"), args, { cwd: directory, env: {}, stdio: "ignore" });
  const ended = once(child, "exit");
  const stop = async (): Promise<void> => {
    child.kill("SIGKILL");
    await ended;
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  };
  const endpoint = `http://127.0.0.1:${ports[0]}`;
  const variables = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ACCESS_KEY_ID: S3_KEYS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: S3_KEYS.secretAccessKey,
  };
  const client = new S3Client(parseS3Location(`s3://${BUCKET}`, variables));
  try {
    await until("the S3 server creates a bucket", 180_000, () =>
      client.call({ method: "PUT", key: "" }, async (response) => response.resume() !== null),
    );
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    endpoint,
    pid: child.pid as number,
    keys: async () => (await client.list("")).map(({ name }) => name),
    get: (key) => client.get(key),
    put: (key, text) => client.put(key, Buffer.from(text)),
    stop,
  };
}
