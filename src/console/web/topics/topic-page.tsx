import { useQuery } from "@tanstack/react-query";
import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import { useState } from "react";
import { onTopic } from "../../../admin/access/rights";
import { topicOf } from "../../../core/base/topic-partition";
import { outageHeadline } from "../../outage";
import type { TopicDetail } from "../../shapes";
import { ActionButton } from "../access/action-button";
import { ResourceAccess } from "../access/resource-access";
import { DeadLettersTab } from "../dead-letters/letters-tab";
import { IncidentNote } from "../incidents/marks";
import { MessagesTab } from "../messages/messages-tab";
import { ApiError, ask } from "../ui/api";
import { ConfigList } from "../ui/config-list";
import { DeleteDialog } from "../ui/delete-dialog";
import { ItemName } from "../ui/item-name";
import { ErrorNote, Loading } from "../ui/parts";
import { useStatus } from "../ui/status";
import { UnknownName, useLastError, useUnknownName } from "../ui/unknown-name";
import { UndoOutlook } from "../undo/undo-notes";
import { DeleteRecordsDialog } from "./delete-records-dialog";
import { PartitionsTab } from "./partitions-tab";
import { ProtectionDialog } from "./protection-dialog";
import { RelatedLinks } from "./related-links";
import { TopicSummary } from "./summary";
import { TopicGroups } from "./topic-groups";

const TABS = {
  messages: "Messages",
  "dead-letters": "Dead letters",
  partitions: "Partitions",
  groups: "Groups",
  configs: "Configs",
  access: "Access",
};
/** Topics that always have the tab for dead letters. In others, a dead letter's dialog links to it. */
const DEAD_LETTER_NAME = /^(?!.*holdfast-resent-).*(dlq|dlt|dead|error|fail)/i;

/** Shows a topic: a summary, and a tab for each aspect. */
export function TopicPage({ name, readOnly }: { name: string; readOnly: boolean }) {
  const [open, setOpen] = useState<"delete" | "records" | "protect" | "unprotect" | null>(null);
  const search = useSearch({ from: "/topics" });
  const navigate = useNavigate({ from: "/topics" });
  const tab =
    Object.keys(TABS).find((each) => each === search.tab) ?? (search.all === undefined ? "messages" : "configs");
  const tabs = Object.entries(TABS).filter(
    ([id]) => id !== "dead-letters" || id === tab || DEAD_LETTER_NAME.test(name),
  );
  const query = useQuery({
    queryKey: ["topic", name],
    queryFn: () => ask<TopicDetail>(`/api/topics/${encodeURIComponent(name)}`),
    refetchInterval: 3000,
  });
  const topic = query.data;
  const unknown = useUnknownName(query);
  const error = useLastError(query);
  // A live tail continues if its topic is recreated.
  if (unknown !== null && (topic === undefined || tab !== "messages"))
    return <UnknownName kind="topic" error={unknown} />;
  const produce = (): void =>
    void navigate({
      search: (old) => ({
        ...(tab === "messages" ? old : {}),
        topic: name,
        tab: "messages",
        record: undefined,
        produce: "yes",
      }),
      resetScroll: false,
    });
  const isProtected =
    topic?.configs.some((each) => each.name === "holdfast.protected" && each.value === "true") === true;
  const isFixed = readOnly || topic === undefined || topic.isInternal || isProtected;
  return (
    <div className="page topic-page" data-tab={tab}>
      <header className="topic-head">
        <ItemName list="Topics" name={name}>
          {isProtected ? <span className="badge">protected</span> : null}
        </ItemName>
        {topic === undefined ? null : (
          <div className="page-do">
            <ActionButton needs={onTopic("write", name)} className="primary" disabled={readOnly} onClick={produce}>
              Produce …
            </ActionButton>
            <ActionButton
              needs={onTopic("alter-configs", name)}
              disabled={readOnly}
              onClick={() => setOpen(isProtected ? "unprotect" : "protect")}
            >
              {isProtected ? "Unprotect" : "Protect"} …
            </ActionButton>
            <ActionButton needs={onTopic("delete", name)} disabled={isFixed} onClick={() => setOpen("records")}>
              Delete records …
            </ActionButton>
            <ActionButton
              needs={onTopic("delete", name)}
              className="danger"
              disabled={isFixed}
              onClick={() => setOpen("delete")}
            >
              Delete …
            </ActionButton>
          </div>
        )}
      </header>
      {query.isPending && error === null ? <Loading what={name} /> : null}
      <ErrorNote error={error} />
      {topic === undefined ? null : (
        <>
          <TopicSummary topic={topic} />
          <Outage topic={name} />
          <IncidentNote kind="topic" name={name} />
          <nav className="topic-tabs" aria-label="Topic">
            {tabs.map(([id, title]) => (
              <Link
                key={id}
                to="/topics"
                search={{ topic: name, tab: id }}
                resetScroll={false}
                aria-current={id === tab ? "page" : undefined}
              >
                {title}
              </Link>
            ))}
          </nav>
          {tab === "messages" ? <RelatedLinks topic={name} /> : null}
          {tab === "messages" ? <MessagesTab key={name} topic={topic} readOnly={readOnly} /> : null}
          {tab === "dead-letters" ? <DeadLettersTab topic={name} readOnly={readOnly} /> : null}
          {tab === "partitions" ? <PartitionsTab topic={topic} readOnly={readOnly} /> : null}
          {tab === "groups" ? <TopicGroups topic={name} /> : null}
          {tab === "access" ? <ResourceAccess type="topic" name={name} /> : null}
          {tab !== "configs" ? null : topic.configsProblem !== null ? (
            <ErrorNote error={new ApiError(topic.configsProblem)} />
          ) : (
            <section className="card" aria-label="Configs">
              <ConfigList title="Configs" type="topic" name={name} entries={topic.configs} readOnly={readOnly} />
            </section>
          )}
        </>
      )}
      {open === "delete" ? (
        <DeleteDialog kind="topics" name={name} onClose={() => setOpen(null)}>
          This deletes all records of the topic on all brokers. <UndoOutlook />
        </DeleteDialog>
      ) : null}
      {open === "protect" || open === "unprotect" ? (
        <ProtectionDialog topic={name} protects={open === "protect"} onClose={() => setOpen(null)} />
      ) : null}
      {open === "records" ? <DeleteRecordsDialog topic={name} onClose={() => setOpen(null)} /> : null}
    </div>
  );
}

/** Says which of the topic's partitions do not take writes. Renders nothing if all do. */
function Outage({ topic }: { topic: string }) {
  const status = useStatus().data?.status;
  const own = (names: readonly string[] = []): string[] => names.filter((each) => topicOf(each) === topic);
  const underMinIsr = own(status?.underMinIsr);
  const headline = outageHeadline({ offline: own(status?.offline), underMinIsr });
  if (headline === null) return null;
  return (
    <p className="note is-red" role="status">
      <strong>{headline}.</strong>{" "}
      {underMinIsr.length > 0 ? "Fewer replicas are in sync than min.insync.replicas. " : ""}
      <Link to="/brokers" search={{}}>
        Check the brokers
      </Link>
    </p>
  );
}
