import { type Admin, connectToBroker } from "../../admin/admin.ts";
import type { BrokerLink } from "../../admin/client/broker-link.ts";
import { fetchVersions } from "../../admin/client/broker-versions.ts";
import { describeLogDirectories } from "../../admin/log-directories.ts";
import { Failure } from "../../runtime/failure.ts";
import type { BrokerReport } from "../shapes.ts";
import { detectSoftware } from "./software.ts";
import type { Target } from "./target.ts";

/**
 * Returns all brokers in the metadata, each with its leaders, replicas, software and log
 * directories.
 */
export async function fetchBrokerReports(admin: Admin, target: Target): Promise<BrokerReport[]> {
  const metadata = await admin.metadata(null);
  return Promise.all(
    metadata.brokers
      .map(({ nodeId, host, port, rack }) => ({ nodeId, host, port, rack }))
      .sort((a, b) => a.nodeId - b.nodeId)
      .map(async ({ nodeId, host, port, rack }) => {
        let leaders = 0;
        let replicas = 0;
        let behind = 0;
        for (const topic of metadata.topics) {
          for (const each of topic.partitions) {
            if (each.leaderId === nodeId) leaders++;
            if (!each.replicaNodes.includes(nodeId)) continue;
            replicas++;
            if (!each.isrNodes.includes(nodeId)) behind++;
          }
        }
        const place = { id: nodeId, host, port, rack, leaders, replicas, behind };
        return { ...place, ...(await describeBroker(admin, nodeId, target)) };
      }),
  );
}

/** Returns the data that only the broker itself can provide. */
async function describeBroker(
  admin: Admin,
  id: number,
  target: Target,
): Promise<Pick<BrokerReport, "dirs" | "problem" | "software" | "features">> {
  let known: Pick<BrokerReport, "software" | "features"> = { software: null, features: null };
  try {
    const link = await connectToBroker(admin, id);
    const [software, { features }] = await Promise.all([detectSoftware(admin, id, target), fetchVersions(link)]);
    // Every user may see these, but the log directories require a right.
    known = { software, features };
    return { ...known, dirs: await fetchLogDirs(link), problem: null };
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return { ...known, dirs: [], problem: error.message };
  }
}

async function fetchLogDirs(link: BrokerLink): Promise<BrokerReport["dirs"]> {
  return (await describeLogDirectories(link)).map(({ logs, ...directory }) => ({
    ...directory,
    bytes: logs.reduce((sum, { bytes }) => sum + bytes, 0),
  }));
}
