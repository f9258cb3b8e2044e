import { formatBytes } from "../../base/text.ts";
import type { Uuid } from "../../base/uuid.ts";
import { ENTRY_BYTES, STATE_RULES, type StateAdmission } from "../../config/memory/state-kinds.ts";
import type { ControllerState } from "../../metadata/controller/state.ts";
import type { PartitionImage } from "../../metadata/image.ts";
import type { BrokerHeartbeatRequest, RoomReport } from "../../protocol/messages/63-broker-heartbeat.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { weighRecords } from "./metadata-weights.ts";

type Part = keyof RoomReport["free"];

interface Place {
  readonly topicId: Uuid;
  readonly partition: number;
}

/** A replica that moves to a broker, with the memory that it needs there. */
type Arrival = Place & RoomReport["mean"];

interface Room {
  readonly report: RoomReport;
  /** What was admitted since the report: each request's new partitions, and replicas from other brokers. */
  readonly created: { readonly topicIds: readonly Uuid[]; readonly bytes: number }[];
  readonly arrived: Arrival[];
}

const SUBJECTS: Readonly<Record<Part, string>> = {
  topics: STATE_RULES.topics.subject,
  heap: "replicas, with their producers, groups and transactional ids",
  aborted: STATE_RULES.aborted.subject,
};

/** Decides on the active controller whether its own node and the brokers have room for a change of the metadata. */
export class BrokerRooms {
  private readonly nodeId: number;
  private readonly admission: StateAdmission;
  private readonly rooms = new Map<number, Room>();

  constructor(nodeId: number, admission: StateAdmission) {
    this.nodeId = nodeId;
    this.admission = admission;
  }

  onActivated(): void {
    this.rooms.clear();
  }

  /** Apache Kafka and earlier releases report nothing, and are taken to have room. */
  onHeartbeat({ brokerId, room: report }: BrokerHeartbeatRequest): void {
    if (report === null) this.rooms.delete(brokerId);
    else if (report.countedMs !== this.rooms.get(brokerId)?.report.countedMs)
      this.rooms.set(brokerId, { report, created: [], arrived: [] });
  }

  /** Returns why there is no room for the records of a client's request, or null. */
  admit(state: ControllerState, records: readonly MetadataRecord[]): string | null {
    if (records.length === 0) return null;
    const { admission, nodeId } = this;
    const admitted: (() => void)[] = [];
    for (const [id, room] of this.rooms) {
      const topicIds = records.flatMap(({ kind, value }) =>
        kind === "PartitionRecord" && value.replicas.includes(id) ? value.topicId : [],
      );
      const bytes = topicIds.length > 0 && id !== nodeId ? weighRecords(id, state, records).topics : 0;
      const arriving = arrivingAt(id, state, records).map((place) => this.weigh(place, state));
      const reason = lackForTopics(id, room, state, bytes) ?? this.lackForReplicas(id, room, state, arriving);
      if (reason !== null) return reason;
      if (bytes > 0) admitted.push(() => room.created.push({ topicIds, bytes }));
      for (const place of arriving) admitted.push(() => room.arrived.push(place));
    }
    const { topics, access, onlyConfiguresTopics } = weighRecords(nodeId, state, records);
    const reason = admission.admit("topics", topics, onlyConfiguresTopics) ?? admission.admit("access", access);
    if (reason === null) for (const note of admitted) note();
    return reason;
  }

  /** Replicas that are still catching up count in full, because the report has only a part of their state. */
  private lackForReplicas(
    id: number,
    { report, arrived }: Room,
    state: ControllerState,
    arriving: readonly Arrival[],
  ): string | null {
    if (arriving.length === 0) return null;
    const pending = state.reassigning
      .toArray()
      .filter((place) => imageOf(place, state)?.addingReplicas.includes(id))
      .map((place) => this.weigh(place, state));
    const all = [
      ...new Map([...arrived, ...pending, ...arriving].map((each) => [imageOf(each, state), each])).values(),
    ];
    const lackIn = (part: "heap" | "aborted"): string | null =>
      lackOf(
        id,
        report,
        part,
        all.reduce((sum, each) => sum + each[part], 0),
      );
    return lackIn("heap") ?? lackIn("aborted");
  }

  private weigh(place: Place, state: ControllerState): Arrival {
    const { leader, replicas, addingReplicas } = imageOf(place, state) as PartitionImage;
    // Each broker estimates a coordinator's shard from those that it leads, so the leader knows best.
    const sourceId = [leader, ...replicas].find((id) => this.rooms.has(id) && !addingReplicas.includes(id));
    const source = this.rooms.get(sourceId ?? -1)?.report;
    const listed = source?.largest.find(
      ({ topicId, partition }) => partition === place.partition && topicId === place.topicId,
    );
    const { heap = 0, aborted = 0 } = listed ?? source?.mean ?? {};
    return { ...place, heap: ENTRY_BYTES.replica + heap, aborted };
  }
}

function imageOf({ topicId, partition }: Place, state: ControllerState): PartitionImage | undefined {
  return state.topics.get(topicId)?.partitions[partition];
}

/** Returns the existing partitions of which the records give a broker a replica. */
function arrivingAt(id: number, state: ControllerState, records: readonly MetadataRecord[]): Place[] {
  return records.flatMap(({ kind, value }) => {
    if (kind !== "PartitionChangeRecord" || !value.replicas?.includes(id)) return [];
    const place = { topicId: value.topicId, partition: value.partitionId };
    return imageOf(place, state)?.replicas.includes(id) === false ? place : [];
  });
}

function lackForTopics(id: number, { report, created }: Room, state: ControllerState, bytes: number): string | null {
  if (bytes === 0) return null;
  const existing = created.filter(({ topicIds }) => topicIds.some((each) => state.topics.has(each)));
  return lackOf(
    id,
    report,
    "topics",
    existing.reduce((sum, each) => sum + each.bytes, bytes),
  );
}

function lackOf(id: number, { free }: RoomReport, part: Part, bytes: number): string | null {
  if (bytes <= free[part]) return null;
  const [needed, left] = [formatBytes(bytes), formatBytes(free[part])];
  return `Broker ${id} has no room for another ${needed} of ${SUBJECTS[part]}. It has ${left} left. Give it more memory, or choose another broker.`;
}
