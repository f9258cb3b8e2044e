import type { Ports } from "../../core/ports/index.ts";
import { NodeCompression } from "../codecs/compression.ts";
import { loadDigest } from "../codecs/digest.ts";
import { NodeWorker } from "../codecs/node-worker.ts";
import { RE2 } from "../codecs/re2.ts";
import { NodeDisk } from "../disk/disk.ts";
import { type NetworkSettings, NodeNetwork } from "../network/network.ts";
import { NodeClock } from "../time/clock.ts";
import { NodeLoop } from "../time/loop.ts";
import { NodeTimers } from "../time/timers.ts";
import { LogSink } from "./log-sink.ts";
import { type LogFormat, type LogLevel, NodeLogger } from "./logger.ts";
import { NodeRandom } from "./random.ts";
import { NodeSecrets } from "./secrets.ts";

export interface NodePorts extends Ports {
  readonly timers: NodeTimers;
  readonly loop: NodeLoop;
  readonly network: NodeNetwork;
  readonly compression: NodeCompression;
  readonly logger: NodeLogger;
  readonly logSink: LogSink;
  readonly worker: NodeWorker;
}

export interface NodePortsOptions {
  readonly logLevel: LogLevel;
  readonly logFormat: LogFormat;
  /** File descriptor for log lines. */
  readonly logDescriptor: number;
  readonly network?: NetworkSettings;
  /** Clock for the ports. Defaults to the machine's clock. */
  readonly clock?: NodeClock;
  /** See `NodeWorker`. */
  readonly workerBytes?: number;
  /** See `NodeDisk`. */
  readonly needsSync?: () => boolean;
}

/**
 * Creates ports backed by the real system. The caller must call `loop.startProbe()` just before it
 * starts serving.
 */
export function createNodePorts(options: NodePortsOptions): NodePorts {
  const { clock = new NodeClock() } = options;
  const loop = new NodeLoop(clock);
  const timers = new NodeTimers(clock, loop);
  const logSink = new LogSink(options.logDescriptor);
  const logger = new NodeLogger(logSink, options.logFormat, options.logLevel);
  return {
    clock,
    timers,
    loop,
    disk: new NodeDisk(loop, options.needsSync, logger),
    network: new NodeNetwork(loop, timers, options.network, logger),
    random: new NodeRandom(),
    compression: new NodeCompression(),
    digest: loadDigest(),
    patterns: RE2,
    secrets: new NodeSecrets(),
    logger,
    logSink,
    worker: new NodeWorker(undefined, options.workerBytes),
  };
}
