import { Link } from "@tanstack/react-router";
import type { Connector } from "../../shapes";
import { count } from "../ui/parts";
import { type Column, Table } from "../ui/table";

const COLUMNS: readonly Column<Connector>[] = [
  {
    title: "Connector",
    className: "name",
    cell: ({ name }) => (
      <Link to="/connect" search={{ connector: name }}>
        {name}
      </Link>
    ),
  },
  { title: "Type", isWideOnly: true, cell: ({ type }) => type },
  { title: "State", className: ({ state }) => stateClass(state), cell: ({ state }) => stateText(state) },
  {
    title: "Tasks",
    className: ({ tasks }) => (tasks.some(({ state }) => state === "FAILED") ? "bad" : ""),
    cell: ({ tasks }) => {
      const failed = tasks.filter(({ state }) => state === "FAILED").length;
      return failed === 0 ? count(tasks.length) : `✕ ${failed} of ${tasks.length} failed`;
    },
  },
];

export function ConnectorTable({ connectors }: { connectors: readonly Connector[] }) {
  return <Table label="Connectors" columns={COLUMNS} rows={connectors} rowKey={({ name }) => name} />;
}

export function stateClass(state: string): string {
  return state === "FAILED" ? "bad" : state === "RUNNING" ? "good" : "warn";
}

export function stateText(state: string): string {
  return `${state === "FAILED" ? "✕ " : state === "RUNNING" ? "✓ " : "! "}${state.toLowerCase()}`;
}
