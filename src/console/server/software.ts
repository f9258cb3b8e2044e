import type { Admin } from "../../admin/admin.ts";
import { configEntries } from "../../admin/configs.ts";
import { serverNameOf } from "../../cluster/broker-http.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { RELEASE } from "../../runtime/release.ts";
import type { Software } from "../shapes.ts";
import type { Target } from "./target.ts";

/** Name of a config that only Holdfast has. It distinguishes Holdfast from Apache Kafka. */
const OWN_CONFIG = "holdfast.ack.after";
const OWN_NAME = "Holdfast";

/**
 * Returns a broker's software and release, if known. The Kafka protocol reports neither. Holdfast
 * reports its release over HTTP, which requires knowing the broker's HTTP port. The release of
 * Apache Kafka is known only if this program started the broker.
 */
export async function detectSoftware(admin: Admin, id: number, target: Target): Promise<Software> {
  const { local, http } = target;
  const broker = local?.brokers.find(({ plan }) => plan.id === id);
  if (local !== null && broker !== undefined) {
    if (local.engine.name === "kafka") {
      const { release = null } = local.engine;
      return { name: "Apache Kafka", release, from: "the supervisor, which started the broker" };
    }
    if (local.subscribe !== null)
      return { name: OWN_NAME, release: RELEASE, from: "this program, which runs the broker" };
  }
  const address =
    local === null
      ? http.find((each) => each.broker === id)
      : { host: local.plan.host, port: broker?.plan.httpPort ?? null };
  if (address !== undefined && address.port !== null) {
    const serverName = await serverNameOf(target.endpointAt({ host: address.host, port: address.port }));
    const match = /^Holdfast\/(\S+)$/.exec(serverName ?? "");
    if (match !== null) return { name: OWN_NAME, release: match[1], from: "the broker itself, over HTTP" };
  }
  return { name: (await hasOwnConfig(admin, id)) ? OWN_NAME : null, release: null, from: null };
}

async function hasOwnConfig(admin: Admin, id: number): Promise<boolean> {
  try {
    const entries = await configEntries(admin, { type: "broker", name: String(id) }, [OWN_CONFIG]);
    return entries.some(({ name }) => name === OWN_CONFIG);
  } catch (error) {
    // If the broker denies access to its configs, its software stays unknown.
    if (!(error instanceof Failure) || error instanceof NoResponseFailure) throw error;
    return false;
  }
}
