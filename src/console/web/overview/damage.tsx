import { Link } from "@tanstack/react-router";
import type { Status } from "../../shapes";
import { backend } from "../ui/backend";
import { EquivalentLine, useHoldfastCommand } from "../ui/equivalent";
import { BrokerTag, count, formatBytes } from "../ui/parts";
import { type Column, Table } from "../ui/table";

type ClusterStatus = NonNullable<Status["status"]>;

/** Shows damaged replicas, set-aside data and past repairs. Renders nothing if there are none. */
export function Damage({ found }: { found: ClusterStatus }) {
  const { damaged, setAside, repairs, wrongClocks } = found;
  const command = useHoldfastCommand();
  if (damaged.length + setAside.length + repairs.length + wrongClocks.length === 0) return null;
  return (
    <section className="card">
      <header>
        <h2>Damage and repairs</h2>
      </header>
      {wrongClocks.map((id) => (
        <p key={id} className="note is-amber">
          The clock of broker {id} is ahead of the others, so that broker deletes nothing by age.
        </p>
      ))}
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
          <Table
            label="Set-aside records"
            columns={SET_ASIDE_COLUMNS}
            rows={setAside}
            rowKey={({ broker, path }) => `${broker} ${path}`}
            isStacked
          />
          {backend.isInPage ? null : (
            <p className="small muted">
              To print these records, run <code>holdfast recover export FOLDER</code> on the broker's machine.
            </p>
          )}
        </div>
      )}
      {repairs.length === 0 ? null : (
        <div className="missing">
          <h3>Repaired since the broker started</h3>
          <Table label="Repairs" columns={REPAIR_COLUMNS} rows={repairs} rowKey={({ broker }) => broker} />
        </div>
      )}
    </section>
  );
}

const BROKER: Column<{ readonly broker: number }> = {
  title: "Broker",
  cell: ({ broker }) => <BrokerTag id={broker} />,
};

const DAMAGE_COLUMNS: readonly Column<ClusterStatus["damaged"][number]>[] = [
  {
    title: "Partition",
    cell: ({ topic, partition }) => (
      <Link to="/topics" search={{ topic }}>
        {topic}-{partition}
      </Link>
    ),
  },
  BROKER,
  { title: "Damage", className: "wraps", cell: ({ detail }) => detail },
];

const SET_ASIDE_COLUMNS: readonly Column<ClusterStatus["setAside"][number]>[] = [
  { title: "Partition", cell: ({ topic, partition }) => `${topic}-${partition}` },
  BROKER,
  {
    title: "Offsets",
    cell: ({ fromOffset, toOffset }) =>
      fromOffset < 0 || toOffset <= fromOffset ? "unknown" : `${count(fromOffset)}–${count(toOffset - 1)}`,
  },
  { title: "Size", isNumber: true, cell: ({ bytes }) => formatBytes(bytes) },
  { title: "Time", cell: ({ timeMs }) => new Date(timeMs).toLocaleString() },
  { title: "Reason", className: "wraps", cell: ({ reason }) => reason },
  { title: "Folder", className: "mono wraps", cell: ({ path }) => path },
];

const REPAIR_COLUMNS: readonly Column<ClusterStatus["repairs"][number]>[] = [
  BROKER,
  { title: "Bad ranges", isNumber: true, cell: ({ ranges }) => count(ranges) },
  { title: "Logs", isNumber: true, cell: ({ logs }) => count(logs) },
  { title: "Indexes", isNumber: true, cell: ({ indexes }) => count(indexes) },
];
