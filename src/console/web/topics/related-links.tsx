import { Link } from "@tanstack/react-router";
import { useTopicConnectors } from "../connect/topic-connectors";
import { useStatus } from "../ui/status";
import { useSubjectNames } from "./topic-schemas";

/** Links to a topic's schemas and connectors in one line. The Partitions tab has the details. */
export function RelatedLinks({ topic }: { topic: string }) {
  const { schemaRegistry, connect } = useStatus().data ?? {};
  const subjects = useSubjectNames(Boolean(schemaRegistry)).data ?? [];
  const own = subjects.filter(({ name }) => name === `${topic}-key` || name === `${topic}-value`);
  const connectors = useTopicConnectors(topic, Boolean(connect)).data ?? [];
  if (own.length + connectors.length === 0) return null;
  return (
    <dl className="topic-summary">
      {own.map(({ name }) => (
        <div key={name}>
          <dt>Schema</dt>
          <dd>
            <Link to="/schemas" search={{ subject: name }}>
              {name}
            </Link>
          </dd>
        </div>
      ))}
      {connectors.map(({ name }) => (
        <div key={name}>
          <dt>Connector</dt>
          <dd>
            <Link to="/connect" search={{ connector: name }}>
              {name}
            </Link>
          </dd>
        </div>
      ))}
    </dl>
  );
}
