import { Link } from "@tanstack/react-router";
import type { Status } from "../../shapes";
import { formatOffsets } from "../../units";
import { backend } from "../ui/backend";
import { EquivalentLine, useHoldfastCommand } from "../ui/equivalent";
import { BrokerTag, count, counted } from "../ui/parts";
import { type Column, Table } from "../ui/table";
import { formatTime } from "../ui/time";

const METADATA_TOPIC = "__cluster_metadata";

type ClusterStatus = NonNullable<Status["status"]>;

/** Shows damaged replicas, set-aside data and past repairs. Renders nothing if there are none. */
export function Damage({ found }: { found: ClusterStatus }) {
  const { damaged, setAside, repairs } = found;
  const command = useHoldfastCommand();
  if (damaged.length + setAside.length + repairs.length === 0) return null;
  return (
    <section className="card">
      <header>
        <h2>Damage and repairs</h2>
      </header>
      {damaged.length === 0 ? null : (
        <div className="missing">
          <h3 className="bad">Damaged replicas: {count(damaged.length)}</h3>
          <Table
            label="Damaged replicas"
            columns={DAMAGE_COLUMNS}
            rows={damaged}
            rowKey={({ topic, partition, broker }) => `${broker} ${topic}-${partition}`}
            isStacked
          />
          {backend.isInPage ? null : (
            <EquivalentLine
              title="Brokers repair what another replica has. If the damage stays, run"
              line={command(["recover"])}
            />
          )}
        </div>
      )}
      {setAside.length === 0 ? null : (
        <div className="missing">
          <h3>Set aside</h3>
          <p>
            Records that the cluster no longer serves are in {counted(setAside.length, "folder")}. See the{" "}
            <Link to="/undo">retained copies</Link>.
          </p>
        </div>
      )}
      {repairs.length === 0 ? null : <Repairs repairs={repairs} />}
    </section>
  );
}

type RepairRow = ClusterStatus["repairs"][number]["recent"][number] & { readonly broker: number; readonly key: string };

function Repairs({ repairs }: Pick<ClusterStatus, "repairs">) {
  const rows = repairs
    .flatMap(({ broker, recent }) => recent.map((each, at): RepairRow => ({ ...each, broker, key: `${broker} ${at}` })))
    .sort((a, b) => b.timeMs - a.timeMs);
  const unlisted = repairs.reduce(
    (sum, { ranges, logs, indexes, recent }) => sum + Math.max(0, ranges + logs + indexes - recent.length),
    0,
  );
  return (
    <div className="missing">
      <h3>Repaired since the broker started</h3>
      {rows.length === 0 ? null : (
        <Table label="Repairs" columns={REPAIR_COLUMNS} rows={rows} rowKey={({ key }) => key} isStacked />
      )}
      {unlisted === 0 ? null : <p className="small muted">Not listed: {counted(unlisted, "earlier repair")}.</p>}
    </div>
  );
}

const BROKER: Column<{ readonly broker: number }> = {
  title: "Broker",
  cell: ({ broker }) => <BrokerTag id={broker} />,
};

const PARTITION: Column<{ readonly topic: string; readonly partition: number }> = {
  title: "Partition",
  cell: ({ topic, partition }) =>
    topic === METADATA_TOPIC ? (
      "metadata log"
    ) : (
      <Link to="/topics" search={{ topic, tab: "partitions" }}>
        {topic}-{partition}
      </Link>
    ),
};

const DAMAGE_COLUMNS: readonly Column<ClusterStatus["damaged"][number]>[] = [
  PARTITION,
  BROKER,
  { title: "Damage", className: "wraps", cell: ({ detail }) => detail },
];

const REPAIR_COLUMNS: readonly Column<RepairRow>[] = [
  { title: "Time", cell: ({ timeMs }) => formatTime(timeMs) },
  PARTITION,
  BROKER,
  { title: "Offsets", cell: ({ from, to }) => formatOffsets(from, to) ?? (from < 0 ? "–" : `from ${count(from)}`) },
  {
    title: "Lost",
    className: ({ lostOffsets }) => (lostOffsets === 0 ? "good" : "bad"),
    cell: ({ lostOffsets }) => (lostOffsets === 0 ? "✓ nothing" : `✕ ${counted(lostOffsets, "offset")}`),
  },
  { title: "Damage", className: "wraps", cell: ({ damage }) => damage },
  { title: "Repair", className: "wraps", cell: ({ remedy }) => remedy },
];
