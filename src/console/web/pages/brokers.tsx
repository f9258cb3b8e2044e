import { useQuery } from "@tanstack/react-query";
import { Link, useSearch } from "@tanstack/react-router";
import { useEffect, useRef } from "react";
import { hostPortText } from "../../../core/base/network-address";
import type { BrokerReport, BrokerVersions, ConfigEntry, Process, ProcessChange, Software } from "../../shapes";
import { Findings } from "../overview/findings";
import { CordonBadge } from "../overview/planned-work";
import { ask } from "../ui/api";
import { backend } from "../ui/backend";
import { ConfigList } from "../ui/config-list";
import { BrokerTag, Copy, count, counted, ErrorNote, formatBytes, Loading } from "../ui/parts";
import { useStatus } from "../ui/status";
import { type Column, Table } from "../ui/table";
import { BrokerHistory } from "./broker-history";
import { ConnectedClients } from "./connected-clients";
import { MissingBroker } from "./missing-broker";

interface ProcessWithHistory extends Process {
  readonly history: readonly ProcessChange[];
}

export function Page() {
  const { broker } = useSearch({ from: "/brokers" });
  const report = useQuery({
    queryKey: ["brokers"],
    queryFn: () => ask<{ brokers: readonly BrokerReport[]; processes: readonly ProcessWithHistory[] }>("/api/brokers"),
    refetchInterval: 3000,
  });
  const status = useStatus().data?.status;
  const { missingBrokers: missing = [], cordoned = [], findings = [], moves = [], progress = [] } = status ?? {};
  const processes = report.data?.processes ?? [];
  // Without a controller, the metadata still lists brokers whose processes have ended.
  const isStopped = (id: number): boolean => processes.some((each) => each.broker === id && each.state !== "running");
  const known = (report.data?.brokers ?? []).filter(({ id }) => !isStopped(id));
  const all = [...known.map(({ id }) => id), ...processes.map((each) => each.broker), ...missing.map(({ id }) => id)];
  const ids = report.data === undefined ? [] : [...new Set(all)].sort((a, b) => a - b);
  const releases = new Set(known.flatMap(({ software }) => softwareText(software) ?? []));
  const up = known.filter(({ features }) => features !== null).length;
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Brokers</p>
          <h1>
            {report.data === undefined
              ? "Brokers"
              : up === ids.length
                ? counted(up, "broker")
                : `${up} of ${counted(ids.length, "broker")} ${up === 1 ? "is" : "are"} up`}
          </h1>
          {releases.size < 2 ? null : (
            <p className="lede">The brokers run different releases: {[...releases].join(", ")}.</p>
          )}
          {progress.map(({ kind, broker: id, message }) => (
            <p key={`${kind} ${id}`} className="lede">
              {message}
            </p>
          ))}
        </div>
      </header>
      {report.isPending ? <Loading what="brokers" /> : null}
      <ErrorNote error={report.error} />
      <div className="broker-cards">
        {ids.map((id) => {
          const each = known.find((one) => one.id === id);
          const process = processes.find((one) => one.broker === id);
          if (each === undefined)
            return (
              <MissingBroker
                key={id}
                id={id}
                replicas={missing.find((one) => one.id === id)?.replicas}
                history={process?.history}
              />
            );
          const arriving = moves.filter(({ to }) => to.includes(id)).length;
          const leaving = moves.filter(({ from }) => from.includes(id)).length;
          const own = findings.filter(({ node }) => node === id);
          const behind = own.some(({ level }) => level === "problem") ? each.behind - arriving : 0;
          return (
            <section className="card" key={each.id} aria-label={`Broker ${each.id}`} data-broker={each.id}>
              <header>
                <h2>
                  <BrokerTag id={each.id}>{cordoned.includes(id) ? <CordonBadge /> : null}</BrokerTag>
                </h2>
                <span className="tag mono">{hostPortText(each.host, each.port)}</span>
              </header>
              <dl className="pairs">
                <div>
                  <dt>leads</dt>
                  <dd>{count(each.leaders)}</dd>
                </div>
                <div>
                  <dt>replicas</dt>
                  <dd>
                    {count(each.replicas)}
                    {behind > 0 ? <span className="warn"> ! {count(behind)} not in sync</span> : null}
                  </dd>
                </div>
                {Object.entries({ arriving, leaving }).map(([title, replicas]) =>
                  replicas === 0 ? null : (
                    <div key={title}>
                      <dt>{title}</dt>
                      <dd>{count(replicas)}</dd>
                    </div>
                  ),
                )}
                <div>
                  <dt>rack</dt>
                  <dd>{each.rack ?? "none"}</dd>
                </div>
                {process === undefined ? null : (
                  <div>
                    <dt>process</dt>
                    <dd>
                      {process.pid ?? "–"} {process.state}
                    </dd>
                  </div>
                )}
              </dl>
              <Findings findings={own} />
              <SoftwareVersion report={each} />
              {each.problem === null ? null : <p className="note is-amber">{each.problem}</p>}
              {each.dirs.map((dir) => (
                <div key={dir.path} className="dir">
                  <Copy text={dir.path} />
                  <p className="small">
                    {formatBytes(dir.bytes)} of logs
                    {dir.totalBytes < 0
                      ? ""
                      : `; ${formatBytes(dir.usableBytes)} free of ${formatBytes(dir.totalBytes)}`}
                    {dir.errorCode === 0 ? "" : " — offline"}
                  </p>
                </div>
              ))}
              {process === undefined ? (
                <p className="small muted">
                  Restart history unknown: only the program that started a broker can observe its process.
                </p>
              ) : (
                <BrokerHistory id={each.id} history={process.history} />
              )}
              <Link to="/brokers" search={{ broker: String(each.id) }}>
                Configs and versions of broker {each.id}
              </Link>
            </section>
          );
        })}
      </div>
      {broker === undefined ? null : (
        <>
          <Configs key={broker} id={broker} />
          <Versions id={broker} />
        </>
      )}
      {backend.isInPage ? null : <ConnectedClients />}
    </div>
  );
}

function softwareText(software: Software | null): string | null {
  if (software === null || software.name === null || software.release === null) return null;
  return `${software.name} ${software.release}`;
}

/** Shows the software that a broker runs. If the release or vendor is unknown, explains why. */
function SoftwareVersion({ report: { software, features } }: { report: BrokerReport }) {
  if (software === null) return null;
  const version = features?.find(({ name }) => name === "metadata.version");
  return (
    <div className="small" data-software>
      <p>
        <b>{softwareText(software) ?? software.name ?? "Unknown software"}</b>
        {software.from === null ? null : <span className="muted"> – reported by {software.from}</span>}
      </p>
      {software.from === null ? (
        <p className="muted">
          Kafka's protocol does not include the release{software.name === null ? " or the vendor" : ""}.
          {version === undefined ? "" : ` This broker supports metadata.version up to ${levelText(version, "max")}.`}
        </p>
      ) : null}
      {version === undefined ? null : (
        <p className="muted">
          metadata.version {levelText(version, "level")}{" "}
          {version.level === version.max ? "(the newest supported)" : `(supports up to ${levelText(version, "max")})`}
        </p>
      )}
    </div>
  );
}

type Feature = BrokerVersions["features"][number];

function levelText({ level, levelName, max, maxName }: Feature, which: "level" | "max"): string {
  const [number, name] = which === "level" ? [level, levelName] : [max, maxName];
  return name === null ? String(number) : `${name} (${number})`;
}

const FEATURE_COLUMNS: readonly Column<Feature>[] = [
  { title: "Feature", className: "mono", cell: ({ name }) => name },
  { title: "In effect", cell: (each) => levelText(each, "level") },
  { title: "From", isNumber: true, isWideOnly: true, cell: ({ min }) => min },
  { title: "Up to", cell: (each) => levelText(each, "max") },
];

const API_COLUMNS: readonly Column<BrokerVersions["apis"][number]>[] = [
  { title: "Request", cell: ({ name }) => name ?? "unknown" },
  { title: "Key", isNumber: true, isWideOnly: true, cell: ({ key }) => key },
  { title: "Versions", isNumber: true, cell: ({ min, max }) => (min === max ? min : `${min} – ${max}`) },
];

function Versions({ id }: { id: string }) {
  const versions = useQuery({
    queryKey: ["broker-versions", id],
    queryFn: () => ask<BrokerVersions>(`/api/brokers/${id}/versions`),
  });
  return (
    <section className="card" aria-label={`Versions of broker ${id}`}>
      <header>
        <h2>Versions of broker {id}</h2>
        <span className="tag">as reported by ApiVersions</span>
      </header>
      {versions.isPending ? <Loading what="versions" /> : null}
      <ErrorNote error={versions.error} />
      {versions.data === undefined ? null : (
        <div className="two">
          {versions.data.features.length === 0 ? (
            <p className="muted">This broker reports no features.</p>
          ) : (
            <Table
              label="Features"
              columns={FEATURE_COLUMNS}
              rows={versions.data.features}
              rowKey={({ name }) => name}
            />
          )}
          <Table label="Requests" columns={API_COLUMNS} rows={versions.data.apis} rowKey={({ key }) => key} />
        </div>
      )}
    </section>
  );
}

function Configs({ id }: { id: string }) {
  const configs = useQuery({
    queryKey: ["broker-configs", id],
    queryFn: () => ask<readonly ConfigEntry[]>(`/api/brokers/${id}/configs`),
  });
  const readOnly = useStatus().data?.readOnly ?? false;
  const section = useRef<HTMLElement>(null);
  const isLoaded = configs.data !== undefined;
  // Scroll to the section, because on a phone the broker cards push it out of view.
  useEffect(() => {
    if (!isLoaded) return;
    section.current?.focus({ preventScroll: true });
    section.current?.scrollIntoView();
  }, [isLoaded]);
  return (
    <section className="card is-target" aria-label={`Configs of broker ${id}`} ref={section} tabIndex={-1}>
      {configs.isPending ? <Loading what="configs" /> : null}
      <ErrorNote error={configs.error} />
      {configs.data === undefined ? null : (
        <ConfigList
          title={`Configs of broker ${id}`}
          type="broker"
          name={id}
          entries={configs.data}
          readOnly={readOnly}
        />
      )}
    </section>
  );
}
