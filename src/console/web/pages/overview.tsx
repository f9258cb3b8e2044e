import { Link } from "@tanstack/react-router";
import type { ApplicationIncident } from "../../../admin/applications/incident";
import { groupByTopic } from "../../partition-ranges";
import type { Status } from "../../shapes";
import { formatDuration } from "../../units";
import { IncidentTable } from "../incidents/incident-table";
import { useClusterLag, useIncidents } from "../incidents/incidents";
import { Damage } from "../overview/damage";
import { Findings } from "../overview/findings";
import { LargestLags } from "../overview/lag";
import { CordonBadge, PlannedWork } from "../overview/planned-work";
import { CurrentRates, useThroughput } from "../overview/rates";
import { findTroubles, Situation } from "../overview/situation";
import { backend } from "../ui/backend";
import { BrokerTag, count, counted, ErrorNote, LastKnownAge, Loading } from "../ui/parts";
import { useStatus } from "../ui/status";
import { type Column, Table } from "../ui/table";
import { TimeChart } from "../ui/time-chart";

/** Longer lists of affected partitions begin folded. */
const MAX_UNFOLDED = 10;

export function Page() {
  const status = useStatus(2000);
  const throughput = useThroughput();
  const lags = useClusterLag();
  const applications = useIncidents();
  if (status.data === undefined) {
    return (
      <div className="page">
        <header className="page-head">
          <div>
            <p className="eyebrow">Overview</p>
            <h1>{status.isPending ? "Overview" : "No response"}</h1>
          </div>
        </header>
        {status.isPending ? <Loading what="the cluster" /> : <ErrorNote error={status.error} />}
      </div>
    );
  }
  const { lastKnown, processes } = status.data;
  const found = status.data.status ?? lastKnown?.value ?? null;
  const { incidents, unchecked } = applications;
  const troubles = findTroubles(status.data);
  const silent =
    found?.findings.flatMap(({ cause, node }) => (cause === "broker-unreachable" ? (node ?? []) : [])) ?? [];
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Overview</p>
          <h1>{status.isError ? "No response" : (troubles[0]?.headline ?? headlineOf(incidents))}</h1>
          {troubles.length > 0 || status.isError ? null : (
            <p className="lede">
              {found?.health}
              {applications.isPending ? " Checking applications …" : ""}
            </p>
          )}
        </div>
      </header>
      <ErrorNote error={status.error} />
      {troubles.length === 0 || status.isError ? null : <Situation report={status.data} troubles={troubles} />}
      <IncidentTable found={applications} />
      {lastKnown === undefined ? null : (
        <p className="note is-amber">
          <LastKnownAge at={lastKnown.at + Date.now() - backend.now()} />
        </p>
      )}
      {found === null ? null : (
        <div className={lastKnown === undefined ? "page" : "page is-outdated"}>
          <dl className="figures">
            <Figure
              label="brokers"
              value={`${found.brokers.length - silent.length}`}
              of={processes.length || found.brokers.length + found.missingBrokers.length}
              bad={found.missingBrokers.length + silent.length > 0}
            />
            <Figure
              label="controller"
              bad={!found.hasController}
              value={
                found.controller === null ? (found.hasController ? "unknown" : "none") : `Node ${found.controller}`
              }
            />
            <Figure label="topics" value={count(found.topics)} />
            <Figure label="partitions" value={count(found.partitions)} />
            <Figure
              label="under-replicated"
              value={countPartitions(found, found.underReplicated)}
              bad={found.underReplicated.length > 0}
            />
            <Figure label="offline" value={countPartitions(found, found.offline)} bad={found.offline.length > 0} />
          </dl>
          {found.backupAgeMs === null ? null : (
            <p className="muted">Last complete backup: {formatDuration(found.backupAgeMs)} ago.</p>
          )}
          <Findings findings={found.findings.filter(({ level }) => level !== "problem")} />
          {unchecked.length === 0 ? null : <p className="small muted">{unchecked.join(" ")}</p>}
          <PartitionProblems found={found} />
          <PlannedWork found={found} />
          <Damage found={found} />
          <div className="two">
            <section className="card">
              <header>
                <h2>Throughput</h2>
                <span className="tag">records per second, up to 15 minutes</span>
              </header>
              <TimeChart points={throughput.points} label="Records per second in all topics" />
              {lastKnown === undefined ? <CurrentRates throughput={throughput} /> : null}
            </section>
            <LargestLags lags={lags} />
          </div>
          <div className="two">
            <section className="card">
              <header>
                <h2>Quorum</h2>
                {found.quorum === null ? null : (
                  <span className="tag">
                    epoch {found.quorum.epoch} · committed to {count(found.quorum.highWatermark)}
                  </span>
                )}
              </header>
              {found.quorum === null && found.hasController ? (
                <p className="muted">
                  {found.missingRights.length === 0
                    ? "These brokers do not report a quorum."
                    : `To see the controller, the quorum and damaged replicas, this user needs ${found.missingRights.join(" and ")}.`}
                </p>
              ) : found.quorum === null ? (
                <p className="note is-red">There is no active controller, so topics and brokers cannot be changed.</p>
              ) : (
                <Table
                  label="Voters"
                  columns={voterColumns(found.quorum.leader, found.missingBrokers)}
                  rows={found.quorum.voters}
                  rowKey={({ id }) => id}
                />
              )}
            </section>
            <section className="card">
              <header>
                <h2>Brokers</h2>
                <Link to="/brokers" search={{}}>
                  more
                </Link>
              </header>
              <Table label="Brokers" columns={BROKER_COLUMNS} rows={brokerRows(found)} rowKey={({ id }) => id} />
            </section>
          </div>
        </div>
      )}
    </div>
  );
}

/** Returns the headline for a cluster that has no problem of its own. */
function headlineOf(incidents: readonly ApplicationIncident[]): string {
  if (incidents.length === 0) return "The cluster is healthy";
  return incidents.length === 1
    ? "An application has an incident"
    : `Applications have ${count(incidents.length)} incidents`;
}

/**
 * Lists the partitions that have lost acknowledged records, have no leader or are under-replicated,
 * grouped by topic.
 */
function PartitionProblems({ found }: { found: ClusterStatus }) {
  const kinds = [
    { title: "Acknowledged records lost", names: found.lost, className: "bad" },
    { title: "No leader", names: found.offline, className: "bad" },
    { title: "Rejecting acks=all", names: found.underMinIsr, className: "bad" },
    { title: "Under-replicated", names: found.underReplicated, className: "" },
  ].filter(({ names }) => names.length > 0);
  if (kinds.length === 0) return null;
  return (
    <section className="card">
      <header>
        <h2>Affected partitions</h2>
      </header>
      {kinds.map(({ title, names, className }) => (
        <details key={title} className="affected" open={names.length <= MAX_UNFOLDED}>
          <summary className={className}>
            {title}: {count(names.length)} of {counted(found.partitions, "partition")}
          </summary>
          <ul className="chips">
            {groupByTopic(names).map(({ topic, ranges }) => (
              <li key={topic} className={className}>
                <Link to="/topics" search={{ topic, tab: "partitions" }}>
                  {topic}
                </Link>{" "}
                {ranges}
              </li>
            ))}
          </ul>
        </details>
      ))}
    </section>
  );
}

/** Without a controller, the metadata lacks the effects of the latest failures. */
function countPartitions({ hasController }: ClusterStatus, { length }: readonly string[]): string {
  return hasController ? count(length) : length === 0 ? "unknown" : `≥ ${count(length)}`;
}

function Figure({ label, value, of, bad }: { label: string; value: string; of?: number | undefined; bad?: boolean }) {
  return (
    <div className={bad ? "is-bad" : ""}>
      <dt>{label}</dt>
      <dd>
        {value}
        {of === undefined ? null : <small> of {of}</small>}
      </dd>
    </div>
  );
}

type ClusterStatus = NonNullable<Status["status"]>;

interface BrokerRow {
  readonly id: number;
  /** Address of the broker; null if the broker is not in the cluster. */
  readonly address: string | null;
  /** Reason why the broker's process exited; "" if unknown. */
  readonly end: string;
  readonly isCordoned: boolean;
  readonly leaders: number;
  readonly replicas: number;
}

/** Returns all brokers by id, including those that are missing from the cluster. */
function brokerRows({ brokers, missingBrokers, cordoned }: ClusterStatus): BrokerRow[] {
  const present = brokers
    .filter(({ id }) => !missingBrokers.some((each) => each.id === id))
    .map(({ host, port, ...rest }) => ({
      ...rest,
      address: `${host}:${port}`,
      end: "",
      isCordoned: cordoned.includes(rest.id),
    }));
  return [
    ...present,
    ...missingBrokers.map((each) => ({ ...each, address: null, isCordoned: false, leaders: 0 })),
  ].sort((a, b) => a.id - b.id);
}

const BROKER_COLUMNS: readonly Column<BrokerRow>[] = [
  {
    title: "Broker",
    cell: ({ id, isCordoned }) => (
      <>
        <BrokerTag id={id} /> {isCordoned ? <CordonBadge /> : null}
      </>
    ),
  },
  {
    title: "Address",
    className: ({ address }) => (address === null ? "bad" : "mono"),
    cell: ({ address, end }) => address ?? `✕ not in the cluster${end === "" ? "" : ` (${end})`}`,
  },
  { title: "Leads", isNumber: true, cell: ({ leaders }) => count(leaders) },
  { title: "Replicas", isNumber: true, isWideOnly: true, cell: ({ replicas }) => count(replicas) },
];

function voterColumns(
  leader: number,
  missing: ClusterStatus["missingBrokers"],
): readonly Column<NonNullable<ClusterStatus["quorum"]>["voters"][number]>[] {
  const isMissing = (id: number): boolean => id !== leader && missing.some((each) => each.id === id);
  return [
    { title: "Voter", cell: ({ id }) => <BrokerTag id={id} /> },
    {
      title: "Role",
      className: ({ id }) => (isMissing(id) ? "bad" : ""),
      cell: ({ id }) => (id === leader ? "leads" : isMissing(id) ? "✕ down" : "follows"),
    },
    { title: "End offset", isNumber: true, cell: ({ logEndOffset }) => count(logEndOffset) },
    { title: "Lag", isNumber: true, className: ({ lag }) => (lag > 1000 ? "bad" : ""), cell: ({ lag }) => count(lag) },
  ];
}
