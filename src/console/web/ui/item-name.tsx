import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";

const LISTS = { Topics: "/topics", Groups: "/groups" } as const;

/** Renders the heading of a topic's or group's page, after a link to the list. */
export function ItemName({ list, name, children }: { list: keyof typeof LISTS; name: string; children?: ReactNode }) {
  return (
    <div className="topic-name">
      <Link to={LISTS[list]} search={{}} activeOptions={{ exact: true }}>
        {list}
      </Link>
      <span aria-hidden="true">/</span>
      <h1>{name}</h1>
      {children}
    </div>
  );
}
