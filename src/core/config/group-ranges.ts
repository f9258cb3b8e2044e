import type { BrokerNames, GroupNames } from "./catalogue.ts";

/** A group config whose range is set by broker configs. */
export interface GroupRange {
  readonly name: GroupNames["number"];
  /** Broker config that provides the default for groups. */
  readonly synonym: BrokerNames["number"];
  /** Broker configs with the lowest and highest allowed value; null for no limit. */
  readonly min: BrokerNames["number"] | null;
  readonly max: BrokerNames["number"] | null;
  /** Whether the limits apply only to a value that the group itself sets, as in Kafka. */
  readonly onlyIfSet: boolean;
}

export const groupRanges: readonly GroupRange[] = [
  ...(["consumer", "share", "streams"] as const).flatMap((kind) => [
    range(kind, "session.timeout.ms"),
    range(kind, "heartbeat.interval.ms"),
    { ...range(kind, "assignment.interval.ms"), onlyIfSet: true },
  ]),
  range("share", "record.lock.duration.ms"),
  range("share", "delivery.count.limit"),
  range("share", "partition.max.record.locks"),
  {
    name: "streams.num.standby.replicas",
    synonym: "group.streams.num.standby.replicas",
    min: null,
    max: "group.streams.max.standby.replicas",
    onlyIfSet: false,
  },
  {
    name: "streams.num.warmup.replicas",
    synonym: "group.streams.num.warmup.replicas",
    min: null,
    max: "group.streams.max.warmup.replicas",
    onlyIfSet: false,
  },
  { ...range("streams", "task.offset.interval.ms"), max: null },
];

function range<Kind extends string, Name extends string>(kind: Kind, name: Name) {
  return {
    name: `${kind}.${name}`,
    synonym: `group.${kind}.${name}`,
    min: `group.${kind}.min.${name}`,
    max: `group.${kind}.max.${name}`,
    onlyIfSet: false,
  } as const;
}
