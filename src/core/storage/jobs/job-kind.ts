import type { Compression, Digest, Worker, WorkerJob, WorkerResult } from "../../ports/index.ts";

/** The ports that a job can use in any thread. */
export interface JobPorts extends Pick<Worker, "allocate"> {
  readonly digest: Digest;
  readonly compression: Compression;
}

/** A function that a worker thread can run. */
export interface JobKind<J extends WorkerJob, R extends WorkerResult> {
  readonly name: string;
  run(ports: JobPorts, job: J): R;
}
