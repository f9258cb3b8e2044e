import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import type { TopicGroup } from "../../shapes";
import { ask } from "../ui/api";
import { count, ErrorNote, Loading } from "../ui/parts";
import { type Column, Table } from "../ui/table";

const COLUMNS: readonly Column<TopicGroup>[] = [
  {
    title: "Group",
    className: "name",
    cell: ({ group }) => (
      <Link to="/groups" search={{ group }}>
        {group}
      </Link>
    ),
  },
  { title: "State", cell: ({ state }) => state },
  { title: "Partitions", isNumber: true, isWideOnly: true, cell: ({ partitions }) => count(partitions) },
  { title: "Lag", isNumber: true, cell: ({ lag }) => (lag < 0 ? "unknown" : count(lag)) },
];

/** Lists the groups that consume a topic, with their lag in this topic. */
export function TopicGroups({ topic }: { topic: string }) {
  const groups = useQuery({
    queryKey: ["topic-groups", topic],
    queryFn: () => ask<readonly TopicGroup[]>(`/api/topics/${encodeURIComponent(topic)}/groups`),
    refetchInterval: 3000,
  });
  return (
    <section className="card" aria-label="Consumer groups">
      <header>
        <h2>Consumer groups</h2>
      </header>
      {groups.isPending ? <Loading what="groups" /> : null}
      <ErrorNote error={groups.error} />
      {groups.data === undefined ? null : groups.data.length === 0 ? (
        <p className="muted">No group has committed offsets in this topic.</p>
      ) : (
        <Table label="Groups with their lag" columns={COLUMNS} rows={groups.data} rowKey={({ group }) => group} />
      )}
    </section>
  );
}
