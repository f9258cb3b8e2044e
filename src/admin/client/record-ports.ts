import { NodeCompression } from "../../runtime/codecs/compression.ts";
import { loadDigest } from "../../runtime/codecs/digest.ts";
import type { RecordPorts } from "./client-runtime.ts";

/** Returns this machine's codecs for record batches. */
export async function recordPorts(): Promise<RecordPorts> {
  return { digest: loadDigest(), compression: new NodeCompression() };
}
