import type { GroupMember, GroupReport } from "../../admin/groups/group-description.ts";
import { type RebalanceReport, rebalanceText } from "../../admin/groups/group-rebalance-report.ts";
import { groupPartitionsByTopic } from "../../core/base/topic-partition.ts";
import { formatTime } from "../instant.ts";
import { counted, table } from "./output.ts";

/** Formats a group as human-readable text: its state, last rebalance, offsets and members. */
export function groupText(report: GroupReport, rebalance: RebalanceReport): string {
  const { group, state, epoch, assignmentEpoch, coordinator, members, offsets } = report;
  const count = counted(members.length, "member");
  const epochText = epoch === null ? "" : `, epoch ${epoch}`;
  const behind = members.filter((member) => member.epoch !== assignmentEpoch);
  const paragraphs = [
    `${group}: ${state}, ${count}${epochText}, coordinator ${coordinator}\n${rebalanceText(rebalance, formatToSecond)}`,
    offsets.length === 0 ? "" : offsetTable(report),
    members.length === 0 ? "" : memberTable(members, epoch !== null),
    behind
      .map(
        (each) =>
          `${clientText(each)} is at epoch ${each.epoch}, but the latest assignment has epoch ${assignmentEpoch}`,
      )
      .join("\n"),
  ];
  return paragraphs.filter((text) => text !== "").join("\n\n");
}

function formatToSecond(ms: number): string {
  return formatTime(Math.floor(ms / 1000) * 1000);
}

function clientText({ clientId, host }: GroupMember): string {
  return `${clientId} ${host}`;
}

function offsetTable({ members, offsets }: GroupReport): string {
  const clientOf = new Map(members.map((member) => [member.memberId, clientText(member)]));
  const rows = offsets.map(({ topic, partition, committed, end, unread, memberIds }) => [
    topic,
    partition,
    String(committed ?? "-"),
    end,
    `${unread}${committed === null && unread > 0 ? " (no commit)" : ""}`,
    memberIds.length === 0 ? "-" : memberIds.map((id) => clientOf.get(id) ?? id).join(", "),
  ]);
  return table(["topic", "partition", "committed", "end", "lag", "read by"], rows);
}

function memberTable(members: readonly GroupMember[], hasEpochs: boolean): string {
  const hasInstances = members.some(({ instanceId }) => instanceId !== null);
  const rows = members.map(({ memberId, instanceId, clientId, host, epoch, partitions }) => [
    memberId,
    ...(hasInstances ? [instanceId ?? "-"] : []),
    clientId,
    host,
    ...(hasEpochs ? [epoch ?? "-"] : []),
    Array.from(
      groupPartitionsByTopic(partitions),
      ([topic, each]) => `${topic}:${each.toSorted((a, b) => a - b)}`,
    ).join(" ") || "-",
  ]);
  const header = ["member", ...(hasInstances ? ["instance"] : []), "client", "host", ...(hasEpochs ? ["epoch"] : [])];
  return table([...header, "assigned"], rows);
}
