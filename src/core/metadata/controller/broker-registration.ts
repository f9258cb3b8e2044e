import { ErrorCode } from "../../protocol/errors.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import type { BrokerRegistration } from "../image.ts";
import type { BrokerRegistrationChangeRecord } from "../records.ts";
import type { HandlerScope } from "./handler.ts";

/** Returns null if the broker is registered with `epoch`, and STALE_BROKER_EPOCH otherwise. */
export function brokerEpochError(scope: HandlerScope, brokerId: number, epoch: number): ErrorCode | null {
  return scope.state.brokers.get(brokerId)?.epoch === epoch ? null : ErrorCode.STALE_BROKER_EPOCH;
}

/** Returns a record that changes a broker's registration. Omitted fields keep their values. */
export function registrationChange(
  broker: BrokerRegistration,
  version: number,
  change: Partial<BrokerRegistrationChangeRecord>,
): MetadataRecord {
  return {
    kind: "BrokerRegistrationChangeRecord",
    version,
    value: {
      brokerId: broker.id,
      brokerEpoch: broker.epoch,
      fenced: 0,
      inControlledShutdown: 0,
      logDirs: [],
      cordonedLogDirs: null,
      ...change,
    },
  };
}
