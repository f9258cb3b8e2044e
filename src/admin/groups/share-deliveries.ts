import { groupPartitionsByTopic, nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { DeliveryState, mergeBatches, type StateBatch } from "../../core/shares/state-batches.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { describeGroupWithoutLags } from "./group-description.ts";
import { MarkerFilter } from "./marker-filter.ts";
import type { DeliveriesReport, DeliveryRange } from "./share-deliveries-report.ts";
import { type SharePlace, ShareStateLog } from "./share-state-log.ts";

const MAX_RANGES_PER_STATE = 100;
const RESPONSE_TIMEOUT_MS = 4_000;

/** In the order of the report. */
const STATES = ["archived", "released", "locked", "accepted"] as const;

const STATE_NAMES: ReadonlyMap<number, DeliveryRange["state"]> = new Map([
  [DeliveryState.archived, "archived"],
  [DeliveryState.archiving, "archived"],
  [DeliveryState.available, "released"],
  [DeliveryState.acquired, "locked"],
  [DeliveryState.acknowledged, "accepted"],
]);

interface Place extends TopicPartition, SharePlace {
  readonly leader: number;
  readonly startOffset: number;
}

type InFlightBatch = StateBatch & { readonly memberId: string };

/**
 * Finds a share group's locked, redelivered and archived records. Locks come from the leaders, and
 * finished records from the share coordinator's log. An instance remembers what that log later drops.
 */
export class ShareDeliveries {
  private readonly group: string;
  private readonly log: ShareStateLog;
  private readonly markers = new Map<string, MarkerFilter>();
  private pending: Promise<DeliveriesReport> | null = null;

  constructor(group: string) {
    this.group = group;
    this.log = new ShareStateLog(group, isNotable);
  }

  /** Overlapping calls share one result. Throws a `Failure` if there is no such share group. */
  report(admin: Admin, ports: RecordPorts): Promise<DeliveriesReport> {
    this.pending ??= this.fetchReport(admin, ports).finally(() => {
      this.pending = null;
    });
    return this.pending;
  }

  private async fetchReport(admin: Admin, ports: RecordPorts): Promise<DeliveriesReport> {
    const places = await findPlaces(admin, this.group);
    const inFlight = await fetchInFlight(admin, this.group, places);
    let historyProblem: string | null = null;
    try {
      if (places.length > 0) await this.log.read(admin, ports, places);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      historyProblem = error.message;
    }
    const all = await Promise.all(
      places.map((place) => this.rangesOf(admin, place, inFlight.get(nameOf(place)) ?? [])),
    );
    const byState = STATES.map((state) => all.flat().filter((each) => each.state === state));
    const ranges = byState.flatMap((each) =>
      each.sort((a, b) => b.firstOffset - a.firstOffset).slice(0, MAX_RANGES_PER_STATE),
    );
    const [archived, released, locked] = byState.map(countRecords);
    return {
      ranges,
      omitted: all.flat().length - ranges.length,
      locked: places.every((place) => inFlight.has(nameOf(place))) ? locked : null,
      released,
      redelivered: countRecords(all.flat().filter(({ deliveryCount }) => deliveryCount > 1)),
      archived,
      historyProblem,
    };
  }

  private async rangesOf(admin: Admin, place: Place, inFlight: readonly InFlightBatch[]): Promise<DeliveryRange[]> {
    const { topic, topicId, partition, leader, startOffset } = place;
    const merged = mergeBatches(this.log.batchesOf(place), inFlight.filter(isNotable), 0);
    const ofState = (state: number): StateBatch[] => merged.filter(({ deliveryState }) => deliveryState === state);
    const filter = this.markers.get(`${topicId} ${partition}`) ?? new MarkerFilter();
    this.markers.set(`${topicId} ${partition}`, filter);
    const batches: (StateBatch & { readonly memberId?: string })[] = [
      ...(await filter.apply(admin, leader, place, ofState(DeliveryState.archived))),
      ...ofState(DeliveryState.archiving),
      // Retention can move the start offset past records that were never finished.
      ...mergeBatches([], ofState(DeliveryState.available), startOffset),
      // Merging would join the locks of different members.
      ...inFlight.filter(({ deliveryState }) => deliveryState === DeliveryState.acquired),
      ...ofState(DeliveryState.acknowledged),
    ];
    return batches.map(({ firstOffset, lastOffset, deliveryState, deliveryCount, memberId = null }) => {
      const state = STATE_NAMES.get(deliveryState) as DeliveryRange["state"];
      return { topic, partition, firstOffset, lastOffset, state, deliveryCount, memberId };
    });
  }
}

/** Excludes records that were accepted at once, and offsets that were skipped without a delivery. */
function isNotable({ deliveryState, deliveryCount }: StateBatch): boolean {
  return deliveryCount > (deliveryState === DeliveryState.acknowledged ? 1 : 0);
}

function countRecords(ranges: readonly DeliveryRange[]): number {
  return ranges.reduce((sum, { firstOffset, lastOffset }) => sum + lastOffset - firstOffset + 1, 0);
}

/** Returns the partitions in which the group has a start offset or an assignment. */
async function findPlaces(admin: Admin, group: string): Promise<Place[]> {
  const { isShareGroup, committed, members } = await describeGroupWithoutLags(admin, group);
  if (isShareGroup !== true) throw new Failure(`Group ${group} is not a share group.`);
  const starts = new Map(committed.map((each) => [nameOf(each), each.committed]));
  const used = [...committed, ...members.flatMap(({ partitions }) => partitions)];
  if (used.length === 0) return [];
  const names = new Set(used.map(nameOf));
  const { topics } = await admin.metadata([...groupPartitionsByTopic(used).keys()]);
  return topics.flatMap(({ name, topicId, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, leaderId: leader }) => {
      const place = { topic: name ?? "", partition };
      return names.has(nameOf(place)) ? { ...place, topicId, leader, startOffset: starts.get(nameOf(place)) ?? 0 } : [];
    }),
  );
}

/** Returns the delivered records in flight by partition name. Omits partitions whose leaders do not report them. */
async function fetchInFlight(
  admin: Admin,
  groupId: string,
  places: readonly Place[],
): Promise<Map<string, InFlightBatch[]>> {
  const found = new Map<string, InFlightBatch[]>();
  const ask = async (leader: number): Promise<void> => {
    const led = groupPartitionsByTopic(places.filter((each) => each.leader === leader));
    const topics = [...led].map(([topicName, partitions]) => ({ topicName, partitions }));
    const request = { groups: [{ groupId, topics }], includeInFlight: true };
    try {
      const link = await admin.broker(leader);
      const { groups } = await link.call(Apis.DescribeShareGroupOffsets, request, RESPONSE_TIMEOUT_MS);
      for (const { topicName: topic, partitions } of groups[0].topics)
        for (const { partitionIndex: partition, inFlight } of partitions) {
          const batches = inFlight?.map(({ state, ...rest }) => ({ ...rest, deliveryState: state }));
          if (batches !== undefined) found.set(nameOf({ topic, partition }), batches);
        }
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  };
  await Promise.all([...new Set(places.map(({ leader }) => leader))].filter((id) => id >= 0).map(ask));
  return found;
}
