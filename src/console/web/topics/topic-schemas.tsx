import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import type { Subject } from "../../shapes";
import { ask } from "../ui/api";
import { useStatus } from "../ui/status";

/** Links to the schemas of a topic's keys and values. Shows nothing without a schema registry. */
export function TopicSchemas({ topic }: { topic: string }) {
  const hasRegistry = (useStatus().data?.schemaRegistry ?? null) !== null;
  const subjects = useSubjectNames(hasRegistry);
  if (subjects.data === undefined) return null;
  const own = subjects.data.filter(({ name }) => name === `${topic}-key` || name === `${topic}-value`);
  return (
    <section className="card" aria-label="Schemas">
      <header>
        <h2>Schemas</h2>
      </header>
      {own.length === 0 ? <p className="muted">The registry has no schemas for this topic.</p> : null}
      <ul>
        {own.map(({ name }) => (
          <li key={name}>
            <Link to="/schemas" search={{ subject: name }}>
              {name}
            </Link>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** Queries the names of the registry's subjects. */
export function useSubjectNames(hasRegistry: boolean) {
  return useQuery({
    queryKey: ["subjects", "names"],
    queryFn: () => ask<readonly Pick<Subject, "name">[]>("/api/subjects?names=1"),
    enabled: hasRegistry,
    refetchInterval: ({ state }) => state.error !== null && 3000,
  });
}
