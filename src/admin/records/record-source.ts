import type { MetadataResponse } from "../../core/protocol/messages/03-metadata.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import type { ClientRuntime } from "../client/client-runtime.ts";

export type ReadLink = Pick<BrokerLink, "call" | "versionOf" | "requireVersion">;

/** The part of `Admin` that readers of records use. */
export interface RecordSource {
  readonly runtime: ClientRuntime;
  readonly retryLimitMs: number;
  metadata(topics: readonly string[] | null): Promise<MetadataResponse>;
  broker(id: number): Promise<ReadLink>;
}
