import { type Api, Apis } from "../../core/protocol/apis.ts";
import { Failure } from "../../runtime/failure.ts";

/** First release of Apache Kafka with each API, for those that older clusters in use may lack. */
const FIRST_RELEASES: ReadonlyMap<Api, string> = new Map<Api, string>([
  [Apis.ElectLeaders, "2.2"],
  [Apis.IncrementalAlterConfigs, "2.3"],
  [Apis.AlterPartitionReassignments, "2.4"],
  [Apis.ListPartitionReassignments, "2.4"],
  [Apis.OffsetDelete, "2.4"],
  [Apis.DescribeClientQuotas, "2.6"],
  [Apis.AlterClientQuotas, "2.6"],
  [Apis.DescribeUserScramCredentials, "2.7 (3.5 with KRaft)"],
  [Apis.AlterUserScramCredentials, "2.7 (3.5 with KRaft)"],
  [Apis.DescribeProducers, "2.8"],
  [Apis.DescribeTransactions, "3.0"],
  [Apis.ListTransactions, "3.0"],
]);

/** Thrown if a broker is too old for a request. Retrying does not help. */
export class UnsupportedFailure extends Failure {
  /** `broker` is an address, and `release` the first release of Apache Kafka that has `feature`. */
  constructor(broker: string, feature: string, release: string | undefined) {
    const needed = release === undefined ? "" : ` This requires Apache Kafka ${release} or newer.`;
    super(`The broker at ${broker} does not support ${feature}.${needed}`);
    this.code = "UNSUPPORTED_VERSION";
  }
}

export function unsupportedApi(broker: string, api: Api): UnsupportedFailure {
  return new UnsupportedFailure(broker, api.name, FIRST_RELEASES.get(api));
}
