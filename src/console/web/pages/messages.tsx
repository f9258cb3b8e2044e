import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useState } from "react";
import type { Topic } from "../../shapes";
import { ask } from "../ui/api";
import { count, Empty, ErrorNote, Loading, SearchField } from "../ui/parts";
import { type Column, Table } from "../ui/table";

const COLUMNS: readonly Column<Topic>[] = [
  {
    title: "Topic",
    className: "name",
    cell: ({ name }) => (
      <Link to="/topics" search={{ topic: name, tab: "messages" }}>
        {name}
      </Link>
    ),
  },
  { title: "Partitions", isNumber: true, cell: ({ partitions }) => count(partitions.length) },
];

/** Lets the user choose the topic whose messages to show. */
export function Page() {
  const [wanted, setWanted] = useState("");
  const topics = useQuery({ queryKey: ["topics"], queryFn: () => ask<readonly Topic[]>("/api/topics") });
  const shown = (topics.data ?? [])
    .filter(({ name }) => name.toLowerCase().includes(wanted.toLowerCase()))
    .sort((a, b) => Number(a.isInternal) - Number(b.isInternal));
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Messages</p>
          <h1>Choose a topic</h1>
        </div>
        <div className="page-do">
          <SearchField value={wanted} onChange={setWanted} />
        </div>
      </header>
      {topics.isPending ? <Loading what="topics" /> : null}
      <ErrorNote error={topics.error} />
      {topics.data === undefined ? null : shown.length === 0 ? (
        <Empty title={topics.data.length === 0 ? "No topics yet" : "No matching topics"} />
      ) : (
        <div className="card list">
          <Table label="Topics" columns={COLUMNS} rows={shown} rowKey={({ name }) => name} />
        </div>
      )}
    </div>
  );
}
