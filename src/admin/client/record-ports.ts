import { NodeCompression } from "../../runtime/codecs/compression.js";
import { loadDigest } from "../../runtime/codecs/digest.js";
import type { RecordPorts } from "./client-runtime.js";

/** Returns this machine's codecs for record batches. */
export async function recordPorts(): Promise<RecordPorts> {
  return { digest: loadDigest(), compression: new NodeCompression() };
}
