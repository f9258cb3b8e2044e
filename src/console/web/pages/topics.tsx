import { useQuery } from "@tanstack/react-query";
import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import { useState } from "react";
import type { ElectionKind, TopicDetail } from "../../shapes";
import { ResourceAccess } from "../access/resource-access";
import { TopicConnectors } from "../connect/topic-connectors";
import { DeleteRecordsDialog } from "../topics/delete-records-dialog";
import { availableElections, ElectButton, ElectDialog } from "../topics/elect-dialog";
import { TopicList } from "../topics/list";
import { MoveDialog, MoveProgress } from "../topics/move-dialog";
import { PartitionsDialog } from "../topics/partitions-dialog";
import { TopicGroups } from "../topics/topic-groups";
import { TopicSchemas } from "../topics/topic-schemas";
import { ask } from "../ui/api";
import { ConfigLine } from "../ui/config-line";
import { DeleteDialog } from "../ui/delete-dialog";
import { BrokerTag, count, ErrorNote, formatBytes, Loading } from "../ui/parts";
import { useStatus } from "../ui/status";
import { type Column, Table } from "../ui/table";

export function Page() {
  const { topic } = useSearch({ from: "/topics" });
  const readOnly = useStatus().data?.readOnly ?? false;
  return topic === undefined ? <TopicList readOnly={readOnly} /> : <Detail name={topic} readOnly={readOnly} />;
}

type PartitionRow = TopicDetail["partitions"][number];

const PARTITION_COLUMNS: readonly Column<PartitionRow>[] = [
  { title: "Partition", cell: ({ partition }) => partition },
  {
    title: "Leader",
    cell: ({ leader }) =>
      leader === null ? (
        <span className="bad">✕ none</span>
      ) : (
        <>
          <BrokerTag id={leader} />{" "}
          <Link to="/brokers" search={{ broker: String(leader) }} aria-label={`Configs of broker ${leader}`}>
            configs
          </Link>
        </>
      ),
  },
  { title: "Preferred", isWideOnly: true, cell: ({ replicas }) => replicas[0] },
  { title: "Replicas", isWideOnly: true, cell: ({ replicas }) => replicas.join(", ") },
  {
    title: "ISR",
    className: ({ isr, replicas }) => (isr.length < replicas.length ? "warn" : ""),
    cell: ({ isr, replicas }) => `${isr.length < replicas.length ? "! " : ""}${isr.join(", ")}`,
  },
  { title: "ELR", isWideOnly: true, cell: ({ elr }) => elr.join(", ") || "–" },
  { title: "Epoch", isNumber: true, isWideOnly: true, cell: ({ leaderEpoch }) => leaderEpoch },
  { title: "Start", isNumber: true, isWideOnly: true, cell: ({ start }) => count(start) },
  { title: "High watermark", isNumber: true, cell: ({ end }) => count(end) },
  { title: "Size", isNumber: true, isWideOnly: true, cell: ({ bytes }) => formatBytes(bytes) },
];

function Detail({ name, readOnly }: { name: string; readOnly: boolean }) {
  const [open, setOpen] = useState<"delete" | "records" | "partitions" | "move" | null>(null);
  const [electing, setElecting] = useState<ElectionKind | null>(null);
  const { all: allText } = useSearch({ from: "/topics" });
  const navigate = useNavigate({ from: "/topics" });
  const all = allText !== undefined;
  const topic = useQuery({
    queryKey: ["topic", name],
    queryFn: () => ask<TopicDetail>(`/api/topics/${encodeURIComponent(name)}`),
    refetchInterval: 3000,
  });
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">
            <Link to="/topics" search={{}}>
              Topics
            </Link>{" "}
            /
          </p>
          <h1>{name}</h1>
          <p className="lede mono">{topic.data?.topicId}</p>
        </div>
        <div className="page-do">
          <Link className="button" to="/messages" search={{ topic: name }}>
            Messages
          </Link>
          <button
            type="button"
            disabled={readOnly || topic.data === undefined || topic.data.isInternal}
            onClick={() => setOpen("records")}
          >
            Delete records …
          </button>
          <button
            type="button"
            className="danger"
            disabled={readOnly || topic.data?.isInternal}
            onClick={() => setOpen("delete")}
          >
            Delete …
          </button>
        </div>
      </header>
      {topic.isPending ? <Loading what={name} /> : null}
      <ErrorNote error={topic.error} />
      {topic.data === undefined ? null : (
        <>
          <section className="card">
            <header>
              <h2>Partitions</h2>
              <span className="buttons">
                {availableElections(topic.data.partitions).map((kind) => (
                  <ElectButton key={kind} kind={kind} disabled={readOnly} onPress={() => setElecting(kind)} />
                ))}
                <button
                  type="button"
                  disabled={readOnly || topic.data.isInternal}
                  onClick={() => setOpen("partitions")}
                >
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
              columns={PARTITION_COLUMNS}
              rows={topic.data.partitions}
              rowKey={({ partition }) => partition}
              rowProps={({ partition }) => ({ "data-partition": partition })}
            />
          </section>
          <TopicGroups topic={name} />
          <ResourceAccess type="topic" name={name} />
          <TopicSchemas topic={name} />
          <TopicConnectors topic={name} />
          <section className="card">
            <header>
              <h2>Configs</h2>
              <label className="check">
                <input
                  type="checkbox"
                  checked={all}
                  onChange={({ target: { checked } }) =>
                    void navigate({
                      search: ({ all: _, ...rest }) => (checked ? { ...rest, all: "yes" } : rest),
                      replace: true,
                      resetScroll: false,
                    })
                  }
                />
                include defaults
              </label>
            </header>
            <ul className="configs">
              {topic.data.configs
                .filter((entry) => all || entry.source === 1)
                .map((entry) => (
                  <ConfigLine
                    key={entry.name}
                    entry={entry}
                    isOwn={entry.source === 1}
                    readOnly={readOnly}
                    resource={`topic/${name}`}
                    path={`/api/topics/${encodeURIComponent(name)}/config`}
                    onChanged={async () => void (await topic.refetch())}
                  />
                ))}
            </ul>
            {all || topic.data.configs.some((entry) => entry.source === 1) ? null : (
              <p className="muted small">All configs have their default values.</p>
            )}
          </section>
        </>
      )}
      {electing === null ? null : <ElectDialog topic={name} kind={electing} onClose={() => setElecting(null)} />}
      {open === "delete" ? (
        <DeleteDialog kind="topics" name={name} onClose={() => setOpen(null)}>
          This deletes all records of the topic on all brokers.
        </DeleteDialog>
      ) : null}
      {topic.data !== undefined && open === "records" ? (
        <DeleteRecordsDialog topic={name} onClose={() => setOpen(null)} />
      ) : null}
      {topic.data !== undefined && open === "move" ? (
        <MoveDialog topic={topic.data} onClose={() => setOpen(null)} />
      ) : null}
      {topic.data !== undefined && open === "partitions" ? (
        <PartitionsDialog topic={name} current={topic.data.partitions.length} onClose={() => setOpen(null)} />
      ) : null}
    </div>
  );
}
