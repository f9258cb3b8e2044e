import { useQuery } from "@tanstack/react-query";
import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import { useMemo, useState } from "react";
import { rebalanceText } from "../../../admin/groups/group-rebalance-report";
import type { GroupStanding } from "../../shapes";
import { hasWords, liveFirst } from "../../sort";
import { ResourceAccess } from "../access/resource-access";
import { Deliveries } from "../groups/deliveries";
import { type Member, useGroup } from "../groups/group";
import { GroupConfigs } from "../groups/group-configs";
import { BehindFigure, LagFigure } from "../groups/lag-figure";
import { useLags } from "../groups/lags";
import { ResetForm } from "../groups/reset-form";
import { Streams } from "../groups/streams";
import { TopicLinks } from "../groups/topic-links";
import { WhyLag } from "../groups/why-lag";
import { FilterGaps, IncidentFilter, NoneAffected, useIncidentFilter } from "../incidents/filter";
import { type IncidentsByName, useIncidentsOf } from "../incidents/incidents";
import { IncidentMark, IncidentNote } from "../incidents/marks";
import { ask } from "../ui/api";
import { DeleteDialog } from "../ui/delete-dialog";
import { ItemName } from "../ui/item-name";
import { BrokerTag, count, counted, Empty, ErrorNote, Loading, SearchField } from "../ui/parts";
import { THAT_YOU_MAY_SEE } from "../ui/signed-in";
import { useStatus } from "../ui/status";
import { type Column, Table } from "../ui/table";
import { formatTime } from "../ui/time";
import { UnknownName, useLastError, useUnknownName } from "../ui/unknown-name";

interface GroupRow {
  readonly group: string;
  readonly type: string;
  readonly state: string;
  readonly coordinator: number;
}

export function Page() {
  const { group } = useSearch({ from: "/groups" });
  return group === undefined ? <List /> : <Detail key={group} name={group} />;
}

function nameColumn(incidents: IncidentsByName): Column<GroupRow> {
  return {
    title: "Group",
    className: "name",
    sortKey: ({ group }) => group,
    cell: ({ group, state }) => (
      <>
        <Link to="/groups" search={{ group }}>
          {group}
        </Link>
        <div className="group-state muted" data-state={state} />
        <IncidentMark kind="group" name={group} incidents={incidents.get(group)} />
      </>
    ),
  };
}

const LIST_COLUMNS: readonly Column<GroupRow>[] = [
  { title: "Type", isWideOnly: true, sortKey: ({ type }) => type, cell: ({ type }) => type },
  { title: "State", isWideOnly: true, sortKey: ({ state }) => state, cell: ({ state }) => state },
  {
    title: "Coordinator",
    isWideOnly: true,
    sortKey: ({ coordinator }) => coordinator,
    cell: ({ coordinator }) => <BrokerTag id={coordinator} />,
  },
];

/** Maximum number of topics that a row names. */
const MAX_TOPICS = 3;

/** Returns the columns whose values are loaded a few groups at a time. */
function loadedColumns(
  known: ReadonlyMap<string, GroupStanding>,
  isUnjudged: (group: string) => boolean,
): Column<GroupRow>[] {
  const of = ({ group }: GroupRow): GroupStanding | undefined => {
    const found = known.get(group);
    return found?.problem === null ? found : undefined;
  };
  return [
    {
      title: "Topics",
      isWideOnly: true,
      className: "place",
      cell: (row) => <TopicLinks topics={of(row)?.topics ?? []} tab="groups" max={MAX_TOPICS} />,
    },
    {
      title: "Members",
      isNumber: true,
      isWideOnly: true,
      sortKey: (row) => of(row)?.members ?? null,
      cell: (row) => count(of(row)?.members ?? -1),
    },
    {
      title: "Lag",
      isNumber: true,
      sortKey: (row) => (of(row)?.partitions ? (of(row)?.lag ?? null) : null),
      cell: ({ group, state }) => {
        if (state === "Unknown") return <span className="muted">unknown</span>;
        const found = known.get(group);
        return found === undefined ? <span className="muted">not loaded yet</span> : <LagFigure found={found} />;
      },
    },
    {
      title: "Behind",
      isNumber: true,
      sortKey: (row) => of(row)?.behindMs ?? null,
      cell: (row) => {
        const found = of(row);
        return found === undefined ? null : <BehindFigure found={found} isUnjudged={isUnjudged(row.group)} />;
      },
    },
  ];
}

const MEMBER_COLUMNS: readonly Column<Member>[] = [
  { title: "Client", cell: ({ client }) => client },
  { title: "Host", isWideOnly: true, cell: ({ host }) => host },
  { title: "Assigned", cell: ({ assigned }) => assigned || "nothing" },
  { title: "Member id", className: "mono", cell: ({ id }) => id },
];
/**
 * Columns of the member list for the consumer protocol, in which each member reaches the group's
 * epoch at its own pace.
 */
const MEMBER_COLUMNS_WITH_EPOCH: readonly Column<Member>[] = [
  ...MEMBER_COLUMNS.slice(0, 3),
  { title: "Epoch", isNumber: true, cell: ({ epoch }) => epoch },
  ...MEMBER_COLUMNS.slice(3),
];

const NONE: readonly GroupRow[] = [];

function List() {
  const { q = "", sort } = useSearch({ from: "/groups" });
  const navigate = useNavigate({ from: "/groups" });
  const query = useQuery({
    queryKey: ["groups", "partial"],
    queryFn: () => ask<{ groups: readonly GroupRow[]; unlisted: readonly string[] }>("/api/groups?partial=1"),
    refetchInterval: 3000,
  });
  const { groups, unlisted = [] } = query.data ?? {};
  const applications = useIncidentsOf("group");
  const { byName } = applications;
  const isFiltered = useIncidentFilter("/groups");
  const affected = useMemo(() => (groups ?? []).filter(({ group }) => byName.has(group)), [groups, byName]);
  const listed = isFiltered ? affected : groups;
  const shown = useMemo(() => liveFirst(listed ?? []).filter(({ group }) => hasWords(group, q)), [listed, q]);
  // When the list is sorted by lag or members, hidden groups are loaded too, a few at a time.
  const isByLag = /^-?(lag|behind|members)$/.test(sort ?? "");
  const { known, problem, onVisible } = useLags(isByLag ? shown : NONE);
  const hasGaps = applications.unchecked.length > 0 || applications.error !== null;
  const columns = useMemo(
    () => [nameColumn(byName), ...LIST_COLUMNS, ...loadedColumns(known, (group) => hasGaps && !byName.has(group))],
    [known, byName, hasGaps],
  );
  const loaded = isByLag ? shown.filter(({ group }) => known.has(group)).length : shown.length;
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Groups</p>
          <h1>{groups === undefined ? "Groups" : counted(groups.length, "group")}</h1>
        </div>
        <div className="page-do">
          <IncidentFilter list="/groups" affected={affected.length} />
          <SearchField
            value={q}
            onChange={(next) =>
              void navigate({
                search: ({ q: _, ...rest }) => (next === "" ? rest : { ...rest, q: next }),
                replace: true,
              })
            }
          />
        </div>
      </header>
      {query.isPending ? <Loading what="groups" /> : null}
      <ErrorNote error={query.error ?? problem} />
      {isFiltered ? <FilterGaps found={applications} /> : null}
      {unlisted.map((text) => (
        <p key={text} className="note is-amber">
          {text}
        </p>
      ))}
      {groups?.length === 0 && unlisted.length === 0 ? (
        <Empty title={`No groups${THAT_YOU_MAY_SEE || " yet"}`}>
          <p>
            A group appears when a consumer subscribes
            {THAT_YOU_MAY_SEE ? "" : ", or when you press “Read it” in the course"}.
          </p>
        </Empty>
      ) : null}
      {groups === undefined || groups.length === 0 ? null : listed?.length === 0 ? (
        <NoneAffected kind="group" found={applications} />
      ) : shown.length === 0 ? (
        <Empty title="No matching groups" />
      ) : (
        <div className="card list">
          <Table
            label="Groups"
            columns={columns}
            rows={shown}
            rowKey={({ group }) => group}
            sort={sort}
            onSort={(next) =>
              void navigate({
                search: ({ sort: _, ...rest }) => (next === undefined ? rest : { ...rest, sort: next }),
                replace: true,
              })
            }
            onVisible={onVisible}
          />
          {loaded < shown.length ? (
            <p className="list-foot" role="status">
              Sorted by the values loaded so far: {count(loaded)} of {count(shown.length)} groups.
            </p>
          ) : null}
        </div>
      )}
    </div>
  );
}

const TYPE_LABELS = { classic: "", consumer: "", share: "Share group · ", streams: "Streams group · " };

function Detail({ name }: { name: string }) {
  const group = useGroup(name);
  const status = useStatus();
  const readOnly = status.data?.readOnly ?? false;
  const [isDeleting, setIsDeleting] = useState(false);
  const unknown = useUnknownName(group);
  const error = useLastError(group);
  if (unknown !== null) return <UnknownName kind="group" error={unknown} />;
  return (
    <div className="page topic-page">
      <header className="topic-head">
        <div>
          <ItemName list="Groups" name={name} />
          {group.data === undefined ? null : (
            <p className="lede">
              {TYPE_LABELS[group.data.type]}
              {group.data.state} · {counted(group.data.members.length, "member")} ·{" "}
              {group.data.totals.partitions === 0 ? "" : "lag "}
              <LagFigure found={group.data.totals} />
              {group.data.protocol === "" || group.data.type === "share" ? "" : ` · ${group.data.protocol}`}
              {group.data.epoch === null ? "" : ` · epoch ${group.data.epoch}`}
            </p>
          )}
        </div>
      </header>
      {isDeleting ? (
        <DeleteDialog kind="groups" name={name} onClose={() => setIsDeleting(false)}>
          This deletes {group.data?.type === "share" ? "the group's progress" : "the group's committed offsets"}, but no
          records. All members must have left.
        </DeleteDialog>
      ) : null}
      {group.isPending && error === null ? <Loading what={name} /> : null}
      <ErrorNote error={error} />
      {group.data === undefined ? null : (
        <>
          <IncidentNote kind="group" name={name} />
          <WhyLag group={group.data} />
          {group.data.type === "share" ? <Deliveries group={group.data} /> : null}
          <p className="note" data-rebalance>
            {rebalanceText(group.data.rebalance, formatTime)}
          </p>
          <section className="card">
            <header>
              <h2>Members</h2>
            </header>
            {group.data.members.length === 0 ? (
              <p className="muted">The group has no members.</p>
            ) : (
              <Table
                label="Members"
                columns={group.data.epoch === null ? MEMBER_COLUMNS : MEMBER_COLUMNS_WITH_EPOCH}
                rows={group.data.members}
                rowKey={({ id }) => id}
              />
            )}
          </section>
          {group.data.streams === null ? null : <Streams streams={group.data.streams} members={group.data.members} />}
          <GroupConfigs group={group.data} readOnly={readOnly} />
          <ResourceAccess type="group" name={name} />
          {group.data.partitions.length === 0 ? null : <ResetForm group={group.data} readOnly={readOnly} />}
          <div>
            <button type="button" className="danger" disabled={readOnly} onClick={() => setIsDeleting(true)}>
              Delete the group
            </button>
          </div>
        </>
      )}
    </div>
  );
}
