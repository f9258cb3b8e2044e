import { hostPortText } from "../../core/base/network-address.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { DescribeLogDirsResponse } from "../../core/protocol/messages/35-describe-log-dirs.ts";
import { type Finding, finding } from "../../core/server/health/findings.ts";
import { reportedFindings } from "../../core/server/health/reported-findings.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { HealthReports } from "../broker-health.ts";
import type { DirectoryMoves } from "./planned-work.ts";

const TIMEOUT_MS = 3_000;
/** A fenced broker may know why it is fenced. But it is often paused or gone, and must not delay the status for long. */
const FENCED_TIMEOUT_MS = 1_000;

export interface BrokerAddress {
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

/** What the brokers say about themselves. */
export interface BrokerReports {
  readonly health: HealthReports;
  readonly findings: readonly Finding[];
  readonly cordoned: readonly number[];
  readonly directoryMoves: readonly DirectoryMoves[];
}

export async function fetchReports(
  admin: Admin,
  present: readonly BrokerAddress[],
  fenced: readonly BrokerAddress[],
): Promise<BrokerReports> {
  const [responses, ofFenced] = await Promise.all([
    Promise.all(present.map(async (broker) => ({ ...broker, response: await ask(admin, broker) }))),
    Promise.all(fenced.map((broker) => fencedFindings(admin, broker))),
  ]);
  const given = responses.flatMap(({ id, response }) => (response === null ? [] : { id, ...response }));
  const findings = responses.flatMap(({ id, host, port, response }) =>
    response === null
      ? finding("broker-unreachable", id, `Broker ${id} does not respond at ${hostPortText(host, port)}.`)
      : reportedFindings(id, response),
  );
  return {
    health: new Map(given.map(({ id, health, errorCode }) => [id, health ?? errorCode])),
    findings: [...findings, ...ofFenced.flat()],
    cordoned: given
      .filter(({ results }) => results.length > 0 && results.every(({ isCordoned }) => isCordoned))
      .map(({ id }) => id),
    directoryMoves: given.flatMap(({ id, health }) =>
      health === null ? [] : { broker: id, partitions: health.movingLogs, remainingBytes: health.movingBytes },
    ),
  };
}

/** Returns null if the broker does not respond. */
async function ask(admin: Admin, { host, port }: BrokerAddress): Promise<DescribeLogDirsResponse | null> {
  try {
    const link = await admin.at({ host, port });
    if (link.versionOf(Apis.DescribeLogDirs) === null) return NO_REPORT;
    return await link.call(Apis.DescribeLogDirs, { topics: [], includeHealth: true }, TIMEOUT_MS);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return null;
  }
}

const NO_REPORT = { throttleTimeMs: 0, errorCode: 0, results: [], health: null, stopObstacles: null };

/** Returns only the findings about the broker itself, because its view of the cluster may be outdated. */
async function fencedFindings(admin: Admin, broker: BrokerAddress): Promise<Finding[]> {
  const response = await new Promise<DescribeLogDirsResponse | null>((resolve, reject) => {
    const timer = admin.runtime.later(FENCED_TIMEOUT_MS, () => resolve(null));
    ask(admin, broker)
      .finally(() => timer.cancel())
      .then(resolve, reject);
  });
  // Another broker may have taken the address, and only findings name their node.
  if (!response?.health?.findings) return [];
  return reportedFindings(broker.id, response).filter(({ node }) => node === broker.id);
}
