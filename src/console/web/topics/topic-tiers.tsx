import type { TopicDetail } from "../../shapes";
import { count } from "../ui/parts";
import { type Column, Table } from "../ui/table";

type PartitionRow = TopicDetail["partitions"][number];
type Tiers = NonNullable<PartitionRow["tiers"]>;

const TIERS: readonly { readonly key: keyof Tiers; readonly title: string }[] = [
  { key: "remoteOnly", title: "Only remote" },
  { key: "both", title: "Both tiers" },
  { key: "localOnly", title: "Only local" },
];

const COLUMNS: readonly Column<PartitionRow>[] = [
  { title: "Partition", cell: ({ partition }) => partition },
  ...TIERS.map(({ key, title }) => ({
    title,
    cell: ({ tiers }: PartitionRow) => (tiers == null ? "unknown" : <Range tiers={tiers} tier={key} />),
  })),
  {
    title: "Share of the offsets",
    isWideOnly: true,
    cell: ({ tiers }) => (tiers == null ? null : <Bar tiers={tiers} />),
  },
];

/** Shows which offsets of a tiered topic are remote, and which are local. Renders nothing for other topics. */
export function TopicTiers({ topic: { partitions } }: { topic: TopicDetail }) {
  if (partitions.every(({ tiers }) => tiers === undefined)) return null;
  return (
    <section className="card tiers">
      <header>
        <h2>Tiered storage</h2>
      </header>
      <Table
        label="Offsets by tier"
        columns={COLUMNS}
        rows={partitions}
        rowKey={({ partition }) => partition}
        isStacked
      />
      <p className="small muted after-form">
        Offsets that are only local have not been uploaded yet. Those that are only remote have left the leader's disk.
        {partitions.some(({ tiers }) => tiers === null) ? " “Unknown” means that no leader reported them." : ""}
      </p>
    </section>
  );
}

function Range({ tiers, tier }: { tiers: Tiers; tier: keyof Tiers }) {
  const { from, to } = tiers[tier];
  if (from === to) return <span className="muted">none</span>;
  return (
    <span className="tier-range">
      <i data-tier={tier} />
      {from + 1 === to ? count(from) : `${count(from)}–${count(to - 1)}`}
    </span>
  );
}

function Bar({ tiers }: { tiers: Tiers }) {
  return (
    <span className="tier-bar" aria-hidden="true">
      {TIERS.map(({ key }) => {
        const size = tiers[key].to - tiers[key].from;
        return size === 0 ? null : <i key={key} data-tier={key} style={{ flexGrow: size }} />;
      })}
    </span>
  );
}
