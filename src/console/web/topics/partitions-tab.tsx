import { Link } from "@tanstack/react-router";
import { useMemo, useState } from "react";
import type { ElectionKind, TopicDetail } from "../../shapes";
import { TopicConnectors } from "../connect/topic-connectors";
import { BrokerTag, count, formatBytes } from "../ui/parts";
import { useStatus } from "../ui/status";
import { type Column, Table } from "../ui/table";
import { availableElections, ElectButton, ElectDialog } from "./elect-dialog";
import { MoveDialog, MoveProgress } from "./move-dialog";
import { PartitionsDialog } from "./partitions-dialog";
import { TopicSchemas } from "./topic-schemas";
import { TopicTiers } from "./topic-tiers";

type PartitionRow = TopicDetail["partitions"][number];

/** `rejecting` contains the names of the partitions that are below `min.insync.replicas`. */
function partitionColumns(topic: string, rejecting: ReadonlySet<string>): readonly Column<PartitionRow>[] {
  const isRejecting = ({ partition }: PartitionRow): boolean => rejecting.has(`${topic}-${partition}`);
  const isShort = ({ isr, replicas }: PartitionRow): boolean => isr.length < replicas.length;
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
    { title: "Replicas", isWideOnly: true, cell: ({ replicas }) => replicas.join(", ") },
    {
      title: "ISR",
      className: (row) => (isRejecting(row) ? "bad" : isShort(row) ? "warn" : ""),
      cell: (row) => {
        const isr = row.isr.join(", ") || "none";
        if (isRejecting(row)) return `✕ only ${isr}: rejects acks=all`;
        return isShort(row) ? `! only ${isr}` : isr;
      },
    },
    { title: "ELR", isWideOnly: true, cell: ({ elr }) => elr.join(", ") || "–" },
    { title: "Epoch", isNumber: true, isWideOnly: true, cell: ({ leaderEpoch }) => leaderEpoch },
    { title: "Start", isNumber: true, isWideOnly: true, cell: ({ start }) => count(start) },
    { title: "High watermark", isNumber: true, cell: ({ end }) => count(end) },
    { title: "Size", isNumber: true, isWideOnly: true, cell: ({ bytes }) => formatBytes(bytes) },
  ];
}

/** Shows a topic's partitions with the actions on them, and the topic's schemas and connectors. */
export function PartitionsTab({ topic, readOnly }: { topic: TopicDetail; readOnly: boolean }) {
  const { name, partitions, isInternal, topicId, sizesProblem } = topic;
  const [open, setOpen] = useState<"partitions" | "move" | ElectionKind | null>(null);
  const underMinIsr = useStatus().data?.status?.underMinIsr;
  const columns = useMemo(() => partitionColumns(name, new Set(underMinIsr)), [name, underMinIsr]);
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
            <button type="button" disabled={readOnly || isInternal} onClick={() => setOpen("partitions")}>
              Add partitions …
            </button>
            <button type="button" disabled={readOnly} onClick={() => setOpen("move")}>
              Move replicas …
            </button>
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
