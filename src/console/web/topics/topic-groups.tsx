import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import type { TopicGroups as Groups } from "../../shapes";
import { LagFigure } from "../groups/lag-figure";
import { ask } from "../ui/api";
import { count, counted, ErrorNote, Loading } from "../ui/parts";
import { type Column, Table } from "../ui/table";

const COLUMNS: readonly Column<Groups["groups"][number]>[] = [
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
  { title: "Members", isNumber: true, isWideOnly: true, cell: ({ members }) => count(members) },
  { title: "Partitions", isNumber: true, isWideOnly: true, cell: ({ partitions }) => count(partitions) },
  { title: "Lag", isNumber: true, cell: (found) => <LagFigure found={found} /> },
];

/** Maximum number of groups listed by name in a note. */
const MAX_NAMED = 3;

interface Report extends Groups {
  /** Number of leaderless partitions of `__consumer_offsets`. */
  readonly offlinePartitions: number;
}

/** Lists the groups that consume a topic, with their lag in this topic. */
export function TopicGroups({ topic }: { topic: string }) {
  const groups = useQuery({
    queryKey: ["topic-groups", topic],
    queryFn: () => ask<Report>(`/api/topics/${encodeURIComponent(topic)}/groups?problems=1`),
    refetchInterval: 3000,
  });
  const notes = groups.data === undefined ? [] : notesAboutMissingGroups(groups.data);
  return (
    <section className="card" aria-label="Consumer groups">
      <header>
        <h2>Consumer groups</h2>
      </header>
      {groups.isPending ? <Loading what="groups" /> : null}
      <ErrorNote error={groups.error} />
      {notes.map((note) => (
        <p key={note} className="note is-amber" role="status">
          {note}
        </p>
      ))}
      {groups.data === undefined ? null : groups.data.groups.length === 0 ? (
        <p className="muted">No {notes.length === 0 ? "" : "other "}group reads this topic.</p>
      ) : (
        <Table
          label="Groups with their lag"
          columns={COLUMNS}
          rows={groups.data.groups}
          rowKey={({ group }) => group}
        />
      )}
    </section>
  );
}

/** Returns one note for each reason why groups may be missing from the list. */
function notesAboutMissingGroups({ unread, offlinePartitions }: Report): string[] {
  const notes = [...new Set(unread.map(({ problem }) => problem))].map((problem) => {
    const names = unread.filter((each) => each.problem === problem).map(({ group }) => group);
    const more = names.length > MAX_NAMED ? ` and ${count(names.length - MAX_NAMED)} more` : "";
    const named = `${names.slice(0, MAX_NAMED).join(", ")}${more}`;
    return `Groups may be missing, because the offsets of ${named} cannot be read. ${problem}`;
  });
  if (offlinePartitions === 0) return notes;
  const offline = `${counted(offlinePartitions, "partition")} of __consumer_offsets`;
  return [
    ...notes,
    `Groups may be missing, because they have no coordinator: ${offline} ${offlinePartitions === 1 ? "is" : "are"} offline.`,
  ];
}
