import { Link } from "@tanstack/react-router";
import { useMemo, useState } from "react";
import { onCluster, onTopic } from "../../../admin/access/rights";
import { describeMove } from "../../event-text";
import type { ElectionKind, TopicDetail } from "../../shapes";
import { ActionButton } from "../access/action-button";
import { TopicConnectors } from "../connect/topic-connectors";
import { BrokerTag, count, formatBytes } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { availableElections, ElectButton, ElectDialog } from "./elect-dialog";
import { MoveDialog, MoveProgress } from "./move-dialog";
import { PartitionsDialog } from "./partitions-dialog";
import { type Replication, settledReplicas, useReplication } from "./replication";
import { TopicSchemas } from "./topic-schemas";
import { TopicTiers } from "./topic-tiers";

type PartitionRow = TopicDetail["partitions"][number];

function partitionColumns(topic: string, replication: Replication): readonly Column<PartitionRow>[] {
  const { underMinIsr, underReplicated, moves } = replication;
  const isRejecting = ({ partition }: PartitionRow): boolean => underMinIsr.has(`${topic}-${partition}`);
  const isShort = ({ partition, leader }: PartitionRow): boolean =>
    leader === null || underReplicated.has(`${topic}-${partition}`);
  const isMoving = [...moves.values()].some((move) => move.topic === topic);
  const moveColumn: Column<PartitionRow> = {
    title: "Move",
    cell: ({ partition }) => {
      const move = moves.get(`${topic}-${partition}`);
      if (move === undefined) return "–";
      return (
        <span className="move">
          <b>{describeMove(move.from, move.to)}</b>{" "}
          <span className="muted">{formatBytes(move.remainingBytes)} left</span>
        </span>
      );
    },
  };
  return [
    { title: "Partition", cell: ({ partition }) => partition },
    {
      title: "Leader",
      cell: ({ leader }) =>
        leader === null ? (
          <span className="bad">✕ none</span>
        ) : (
          <Link
            to="/brokers"
            search={{ broker: String(leader) }}
            className="broker-link"
            aria-label={`Broker ${leader}`}
          >
            <BrokerTag id={leader} />
          </Link>
        ),
    },
    { title: "Preferred", isWideOnly: true, cell: ({ replicas }) => replicas[0] },
    { title: "Replicas", isWideOnly: true, cell: (row) => settledReplicas(replication, topic, row).join(", ") },
    {
      title: "ISR",
      className: (row) => (isRejecting(row) ? "bad" : isShort(row) ? "warn" : ""),
      cell: (row) => {
        const isr = row.isr.join(", ") || "none";
        if (isRejecting(row)) return `✕ only ${isr}: rejects acks=all`;
        return isShort(row) ? `! only ${isr}` : isr;
      },
    },
    ...(isMoving ? [moveColumn] : []),
    { title: "ELR", isWideOnly: true, cell: ({ elr }) => elr.join(", ") || "–" },
    { title: "Epoch", isNumber: true, isWideOnly: true, cell: ({ leaderEpoch }) => leaderEpoch },
    { title: "Start", isNumber: true, isWideOnly: true, cell: ({ start }) => count(start) },
    { title: "High watermark", isNumber: true, isWideOnly: isMoving, cell: ({ end }) => count(end) },
    { title: "Size", isNumber: true, isWideOnly: true, cell: ({ bytes }) => formatBytes(bytes) },
  ];
}

/** Shows a topic's partitions with the actions on them, and the topic's schemas and connectors. */
export function PartitionsTab({ topic, readOnly }: { topic: TopicDetail; readOnly: boolean }) {
  const { name, partitions, isInternal, topicId, sizesProblem } = topic;
  const [open, setOpen] = useState<"partitions" | "move" | ElectionKind | null>(null);
  const replication = useReplication();
  const columns = useMemo(() => partitionColumns(name, replication), [name, replication]);
  const close = (): void => setOpen(null);
  return (
    <>
      <section className="card">
        <header>
          <h2>Partitions</h2>
          <span className="buttons">
            {availableElections(partitions).map((kind) => (
              <ElectButton key={kind} kind={kind} disabled={readOnly} onPress={() => setOpen(kind)} />
            ))}
            <ActionButton
              needs={onTopic("alter", name)}
              disabled={readOnly || isInternal}
              onClick={() => setOpen("partitions")}
            >
              Add partitions …
            </ActionButton>
            <ActionButton needs={onCluster("alter")} disabled={readOnly} onClick={() => setOpen("move")}>
              Move replicas …
            </ActionButton>
          </span>
        </header>
        <MoveProgress topic={name} readOnly={readOnly} />
        <Table
          label="Partitions"
          columns={columns}
          rows={partitions}
          rowKey={({ partition }) => partition}
          rowProps={({ partition }) => ({ "data-partition": partition })}
        />
        {sizesProblem === null ? null : (
          <p className="small muted after-form">Sizes are missing. {sizesProblem.error}</p>
        )}
        <p className="small muted after-form">
          Topic id: <code>{topicId}</code>
        </p>
      </section>
      <TopicTiers topic={topic} />
      <TopicSchemas topic={name} />
      <TopicConnectors topic={name} />
      {open === "preferred" || open === "unclean" ? <ElectDialog topic={name} kind={open} onClose={close} /> : null}
      {open === "move" ? <MoveDialog topic={topic} onClose={close} /> : null}
      {open === "partitions" ? <PartitionsDialog topic={name} current={partitions.length} onClose={close} /> : null}
    </>
  );
}
