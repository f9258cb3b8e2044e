import { crc32c, crc32cUpdate } from "../core/base/crc32c.ts";
import type { SeededRandom } from "../core/base/random.ts";
import { REGEXP_PATTERNS } from "../core/base/regexp-patterns.ts";
import { type Compression, CompressionError, type Digest, type Logger, type Ports } from "../core/ports/index.ts";
import { PlainSecrets } from "../core/security/plain-secrets.ts";
import type { SimDisk } from "./disk/sim-disk.ts";
import type { SimProcess } from "./kernel/process.ts";
import type { Simulation } from "./kernel/simulation.ts";
import { SimClock, SimLoop, SimTimers } from "./kernel/time.ts";
import type { SimNetwork } from "./network/sim-network.ts";
import { PLAIN_WORKER, SimWorker, type WorkerObserver, type WorkerPlan } from "./sim-worker.ts";

/**
 * Creates the simulated ports of a process. If `disk` is null, as it is for clients, any use of the
 * disk port throws.
 */
export function createSimPorts(
  simulation: Simulation,
  network: SimNetwork,
  disk: SimDisk | null,
  process: SimProcess,
  random: SeededRandom,
  logger: Logger,
  worker: WorkerPlan & WorkerObserver = PLAIN_WORKER,
): Ports {
  const diskPort = disk === null ? null : disk.portFor(process);
  const timers = new SimTimers(simulation, process);
  return {
    clock: new SimClock(simulation, process),
    timers,
    loop: new SimLoop(simulation, process),
    get disk() {
      if (diskPort === null) throw new Error(`${process.name} has no disk`);
      return diskPort;
    },
    network: network.portFor(process),
    random,
    ...SIM_CODECS,
    patterns: REGEXP_PATTERNS,
    secrets: new PlainSecrets(timers),
    logger,
    worker: new SimWorker(simulation, process, SIM_CODECS, worker),
  };
}

/**
 * Codecs that only prepend a marker to the unchanged bytes, because the simulator does not test
 * compression itself.
 */
export const SIM_COMPRESSION: Compression = {
  supports: () => true,
  compress(codec, bytes) {
    const out = new Uint8Array(bytes.length + 2);
    out[0] = 0x5a;
    out[1] = codec;
    out.set(bytes, 2);
    return out;
  },
  decompress(codec, bytes, maxBytes) {
    if (bytes.length < 2 || bytes[0] !== 0x5a || bytes[1] !== codec) throw new CompressionError("damaged");
    if (bytes.length - 2 > maxBytes) throw CompressionError.tooLarge(maxBytes);
    return bytes.subarray(2);
  },
};

/**
 * Checksum and compression implementations of simulated processes. They can also be used outside a
 * process.
 */
export const SIM_CODECS: { readonly digest: Digest; readonly compression: Compression } = {
  digest: { crc32c, crc32cUpdate },
  compression: SIM_COMPRESSION,
};
