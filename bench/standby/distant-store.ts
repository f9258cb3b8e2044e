import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { constants, setPriority } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { S3_KEYS } from "../../test/support/s3-server.ts";

const DELAY_MS = 30;

interface Counts {
  requests: number;
  bytes: number;
}

export interface DistantStore {
  /** The environment of a command that uses the store. */
  readonly variables: Record<string, string>;
  /** Returns what was sent to the store since the previous call. */
  takeCounts(): Promise<Counts>;
  close(): Promise<unknown>;
}

/** Starts a proxy that delays and counts the requests to an S3 server. In this thread, it would delay the clients too. */
export async function distantStore(endpoint: string): Promise<DistantStore> {
  const worker = new Worker(new URL(import.meta.url), { workerData: endpoint });
  const [port] = await once(worker, "message");
  return {
    variables: {
      AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${port}`,
      AWS_ACCESS_KEY_ID: S3_KEYS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: S3_KEYS.secretAccessKey,
      AWS_SESSION_TOKEN: "",
      AWS_REGION: "us-east-1",
      HOLDFAST_S3_CREDENTIALS: "",
    },
    async takeCounts() {
      worker.postMessage(null);
      return (await once(worker, "message"))[0];
    },
    close: () => worker.terminate(),
  };
}

function serveProxy(endpoint: string): void {
  // On Linux, this affects only the calling thread.
  setPriority(constants.priority.PRIORITY_LOW);
  let counts: Counts = { requests: 0, bytes: 0 };
  const proxy = createServer(async (incoming, outgoing) => {
    const { method, url, headers } = incoming;
    counts.requests++;
    counts.bytes += Number(headers["content-length"] ?? 0);
    await pause(DELAY_MS);
    const forwarded = request(endpoint + url, { method, headers }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode as number, response.headers)),
    );
    incoming.on("error", () => forwarded.destroy()).pipe(forwarded.on("error", () => outgoing.destroy()));
  });
  proxy.listen(0, "127.0.0.1", () => parentPort?.postMessage((proxy.address() as AddressInfo).port));
  parentPort?.on("message", () => {
    parentPort?.postMessage(counts);
    counts = { requests: 0, bytes: 0 };
  });
}

if (!isMainThread) serveProxy(workerData);
