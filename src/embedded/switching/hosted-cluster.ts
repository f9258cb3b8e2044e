import { fileURLToPath } from "node:url";
import { MessageChannel, Worker } from "node:worker_threads";
import { DISTRIBUTION } from "../../runtime/distribution.ts";
import { messageOf } from "../../runtime/failure.ts";
import { Holdfast } from "../holdfast.ts";
import type { ClusterOptions } from "../options.ts";
import { ObjectLink } from "./object-link.ts";

let link: ObjectLink | undefined;

/** Starts a cluster in a child process, which all such clusters share, and which ends with this process. */
export async function startHosted(options: ClusterOptions): Promise<Holdfast> {
  // The link relies on Node's own workers and channels.
  if (process.versions.bun || process.versions.deno) return Holdfast.start(options);
  if (link?.failure !== null) link = startHost();
  const cluster: Holdfast = Object.setPrototypeOf(await link.callRoot(options), Holdfast.prototype);
  for (const text of cluster.warnings) process.emitWarning(text);
  return cluster;
}

function startHost(): ObjectLink {
  const program = fileURLToPath(new URL("lib/cluster-host.js", DISTRIBUTION));
  const { port1, port2 } = new MessageChannel();
  const counter = new Int32Array(new SharedArrayBuffer(4));
  const started = new ObjectLink({ port: port1, counter });
  const relay = new Worker(program, {
    execArgv: [],
    workerData: { port: port2, counter, program },
    transferList: [port2],
  });
  relay.on("error", (error) => started.close(messageOf(error))).unref();
  return started;
}
