import { useNavigate, useSearch } from "@tanstack/react-router";
import { createContext } from "react";
import { comparedFields, type FieldColumn, parseColumns } from "../../record-columns";
import type { Filter } from "./filter";

export interface Columns {
  /** The chosen fields, and those that the filter compares. */
  readonly shown: readonly FieldColumn[];
  readonly chosen: readonly string[];
  readonly problems: readonly string[];
  toggle(name: string): void;
}

/** Null where there is no list of records. */
export const ColumnsContext = createContext<Columns | null>(null);

/** Keeps the fields that are columns in the page's URL. */
export function useColumns({ mode, text }: Filter): Columns {
  const { columns, invalid } = parseColumns(useSearch({ from: "/topics" }).columns ?? "");
  const navigate = useNavigate({ from: "/topics" });
  const chosen = columns.map(({ name }) => name);
  const all = [...columns, ...(mode === "field" ? comparedFields(text) : [])];
  return {
    shown: [...new Map(all.map((each) => [each.name, each])).values()],
    chosen,
    problems: invalid.map(
      (name) => `The address has the column “${name}”, but a column is written like json.total or headers.trace.`,
    ),
    toggle(name) {
      const next = chosen.includes(name) ? chosen.filter((each) => each !== name) : [...chosen, name];
      void navigate({
        search: (old) => ({ ...old, columns: next.join() || undefined }),
        replace: true,
        resetScroll: false,
      });
    },
  };
}
