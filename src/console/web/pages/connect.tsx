import { useQuery } from "@tanstack/react-query";
import { Link, useNavigate, useSearch } from "@tanstack/react-router";
import { useState } from "react";
import { onCluster } from "../../../admin/access/rights";
import { type Config, diffConfigs, formatConfig, parseConfig } from "../../config-text";
import type { ConfigProblem, Connector, ConnectorDetail, ConnectorPlugin } from "../../shapes";
import { ActionButton } from "../access/action-button";
import { ConnectorTable, stateClass, stateText } from "../connect/connector-table";
import { ask } from "../ui/api";
import { useChange } from "../ui/change";
import { EquivalentRequest } from "../ui/equivalent";
import { counted, DialogForm, Empty, ErrorNote, Loading } from "../ui/parts";
import { useStatus } from "../ui/status";

export function Page() {
  const { connector } = useSearch({ from: "/connect" });
  const status = useStatus();
  const readOnly = status.data?.readOnly ?? false;
  if (status.data !== undefined && status.data.connect === null)
    return (
      <div className="page">
        <Empty title="Kafka Connect is not configured">
          <p>
            Start the console with <code>--connect URL</code>, such as http://localhost:8083.
          </p>
        </Empty>
      </div>
    );
  return connector === undefined ? (
    <List readOnly={readOnly} />
  ) : (
    <Detail key={connector} name={connector} readOnly={readOnly} />
  );
}

function List({ readOnly }: { readOnly: boolean }) {
  const [creating, setCreating] = useState(false);
  const connectors = useQuery({
    queryKey: ["connectors"],
    queryFn: () => ask<readonly Connector[]>("/api/connectors"),
    refetchInterval: 3000,
  });
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">Connect</p>
          <h1>{connectors.data === undefined ? "Kafka Connect" : counted(connectors.data.length, "connector")}</h1>
        </div>
        <div className="page-do">
          <ActionButton
            needs={onCluster("alter")}
            className="primary"
            disabled={readOnly}
            onClick={() => setCreating(true)}
          >
            Create a connector
          </ActionButton>
        </div>
      </header>
      {connectors.isPending ? <Loading what="connectors" /> : null}
      <ErrorNote error={connectors.error} />
      {connectors.data === undefined ? null : connectors.data.length === 0 ? (
        <Empty title="No connectors yet" />
      ) : (
        <div className="card list">
          <ConnectorTable connectors={connectors.data} />
        </div>
      )}
      {creating ? <CreateDialog onClose={() => setCreating(false)} /> : null}
    </div>
  );
}

function Detail({ name, readOnly }: { name: string; readOnly: boolean }) {
  const [open, setOpen] = useState<"config" | "delete" | null>(null);
  const path = `/api/connectors/${encodeURIComponent(name)}`;
  const connector = useQuery({
    queryKey: ["connector", name],
    queryFn: () => ask<ConnectorDetail>(path),
    refetchInterval: 2000,
  });
  const act = useChange((send, body: { action: string; task?: number }) => send(`${path}/act`, body));
  const found = connector.data;
  const isRunning = found?.state === "RUNNING" || found?.state === "FAILED";
  return (
    <div className="page">
      <header className="page-head">
        <div>
          <p className="eyebrow">
            <Link to="/connect" search={{}}>
              Connect
            </Link>{" "}
            /
          </p>
          <h1>{name}</h1>
          {found === undefined ? null : (
            <p className="lede">
              {found.type} · <span className={stateClass(found.state)}>{stateText(found.state)}</span> · {found.worker}
            </p>
          )}
        </div>
        <div className="page-do">
          <button
            type="button"
            disabled={readOnly || found === undefined || act.isPending}
            onClick={() => act.start({ action: isRunning ? "pause" : "resume" })}
          >
            {isRunning ? "Pause" : "Resume"}
          </button>
          <button
            type="button"
            disabled={readOnly || found === undefined || act.isPending}
            onClick={() => act.start({ action: "restart" })}
          >
            Restart with tasks
          </button>
          <button type="button" className="danger" disabled={readOnly} onClick={() => setOpen("delete")}>
            Delete …
          </button>
        </div>
      </header>
      {connector.isPending ? <Loading what={name} /> : null}
      <ErrorNote error={connector.error ?? act.error} />
      {found === undefined ? null : (
        <>
          {found.trace === "" ? null : <pre className="note is-red wrapped">{found.trace}</pre>}
          <section className="card" aria-label="Tasks">
            <header>
              <h2>Tasks</h2>
            </header>
            {found.tasks.length === 0 ? <p className="muted">This connector has no tasks.</p> : null}
            {found.tasks.map(({ id, state, worker, trace }) => (
              <div key={id} data-task={id}>
                <p>
                  <b>Task {id}</b> <span className={stateClass(state)}>{stateText(state)}</span>{" "}
                  <span className="muted">{worker}</span>{" "}
                  <button
                    type="button"
                    className="quiet"
                    disabled={readOnly || act.isPending}
                    onClick={() => act.start({ action: "restart", task: id })}
                  >
                    Restart<span className="visually-hidden"> task {id}</span>
                  </button>
                </p>
                {trace === "" ? null : <pre className="wrapped">{trace}</pre>}
              </div>
            ))}
            <Commands connector={found} />
          </section>
          <section className="card" aria-label="Config">
            <header>
              <h2>Config</h2>
              <button type="button" disabled={readOnly} onClick={() => setOpen("config")}>
                Change …
              </button>
            </header>
            <pre className="wrapped">{formatConfig(found.config)}</pre>
          </section>
        </>
      )}
      {open === "config" && found !== undefined ? (
        <ConfigDialog connector={found} onClose={() => setOpen(null)} />
      ) : null}
      {open === "delete" ? <DeleteConnectorDialog name={name} onClose={() => setOpen(null)} /> : null}
    </div>
  );
}

/**
 * Parses the config in a text field. Returns null if the text is invalid; the error is reported
 * when the user saves.
 */
function parseDraft(text: string): Config | null {
  try {
    return parseConfig(text);
  } catch {
    return null;
  }
}

/** Returns the path of a connector in the Kafka Connect REST API. */
function restPath(name: string): string {
  return `/connectors/${encodeURIComponent(name)}`;
}

/** Lists the REST requests that are equivalent to the connector's action buttons. */
function Commands({ connector: { name, tasks } }: { connector: Connector }) {
  const requests = [
    ["Pause", "PUT", "pause"],
    ["Resume", "PUT", "resume"],
    ["Restart with tasks", "POST", "restart?includeTasks=true"],
    ...tasks.map(({ id }) => [`Restart task ${id}`, "POST", `tasks/${id}/restart`]),
  ];
  return (
    <details>
      <summary>Equivalent commands</summary>
      {requests.map(([title, method, path]) => (
        <EquivalentRequest
          key={path}
          title={title}
          service="connect"
          method={method}
          path={`${restPath(name)}/${path}`}
        />
      ))}
    </details>
  );
}

function Problems({ problems }: { problems: readonly ConfigProblem[] }) {
  return problems.length === 0 ? null : (
    <ul className="note is-red" role="alert">
      {problems.map(({ name, message }) => (
        <li key={`${name} ${message}`}>
          <b>{name}</b>: {message}
        </li>
      ))}
    </ul>
  );
}

function ConfigField({ value, onChange }: { value: string; onChange(value: string): void }) {
  return (
    <div className="field">
      <label htmlFor="connector-config">Config (one NAME=VALUE per line)</label>
      <textarea
        id="connector-config"
        rows={12}
        className="mono"
        value={value}
        onChange={(event) => onChange(event.target.value)}
        aria-describedby="connector-config-hint"
        spellCheck={false}
      />
      <p className="small muted" id="connector-config-hint">
        A value with several lines begins after <code>NAME="""</code> and ends before a line with <code>"""</code>.
      </p>
    </div>
  );
}

function ConfigDialog({ connector, onClose }: { connector: ConnectorDetail; onClose(): void }) {
  // Remember the config as it was when the dialog opened, because the page refreshes the connector
  // and only the user's own edits should be saved.
  const [before] = useState(connector.config);
  const [text, setText] = useState(formatConfig(before));
  const draft = parseDraft(text);
  const work = useChange(
    (send) => {
      const changes = diffConfigs(before, parseConfig(text));
      const path = `/api/connectors/${encodeURIComponent(connector.name)}/config`;
      return send<{ problems: readonly ConfigProblem[] }>(path, { changes });
    },
    ({ problems }) => {
      if (problems.length === 0) onClose();
    },
  );
  return (
    <DialogForm title={`Edit the config of ${connector.name}`} action="Save" work={work} onClose={onClose}>
      <p className="small muted">Hidden values stay unchanged. The worker validates the config before it is saved.</p>
      <ConfigField value={text} onChange={setText} />
      <Problems problems={work.data?.problems ?? []} />
      {draft === null ? null : (
        <EquivalentRequest
          service="connect"
          method="PATCH"
          path={`${restPath(connector.name)}/config`}
          body={diffConfigs(before, draft)}
        />
      )}
    </DialogForm>
  );
}

function CreateDialog({ onClose }: { onClose(): void }) {
  const navigate = useNavigate();
  const [name, setName] = useState("");
  const [plugin, setPlugin] = useState("");
  const [text, setText] = useState("tasks.max=1\n");
  const draft = parseDraft(text);
  const requestFor = (config: Config) => ({ name, config: { "connector.class": plugin, ...config } });
  const hasClass = /^\s*connector\.class\s*=\s*\S/m.test(text);
  const plugins = useQuery({
    queryKey: ["connector-plugins"],
    queryFn: () => ask<readonly ConnectorPlugin[]>("/api/connector-plugins"),
  });
  const work = useChange(
    (send) => send<{ problems: readonly ConfigProblem[] }>("/api/connectors", requestFor(parseConfig(text))),
    async ({ problems }) => {
      if (problems.length > 0) return;
      onClose();
      await navigate({ to: "/connect", search: { connector: name } });
    },
  );
  return (
    <DialogForm
      title="Create a connector"
      action="Create"
      isIncomplete={name === "" || (plugin === "" && !hasClass)}
      work={work}
      onClose={onClose}
    >
      <label className="field">
        <span>Name</span>
        <input value={name} onChange={(event) => setName(event.target.value)} />
      </label>
      <label className="field">
        <span>Plugin</span>
        <select value={hasClass ? "" : plugin} disabled={hasClass} onChange={(event) => setPlugin(event.target.value)}>
          <option value="">{hasClass ? "connector.class of the config" : "–"}</option>
          {(plugins.data ?? []).map((each) => (
            <option key={`${each.name} ${each.version}`} value={each.name}>
              {each.name.split(".").at(-1)} ({each.type}, {each.version})
            </option>
          ))}
        </select>
      </label>
      <ErrorNote error={plugins.error} />
      <ConfigField value={text} onChange={setText} />
      <Problems problems={work.data?.problems ?? []} />
      {draft === null || name === "" ? null : (
        <EquivalentRequest service="connect" method="POST" path="/connectors" body={requestFor(draft)} />
      )}
    </DialogForm>
  );
}

function DeleteConnectorDialog({ name, onClose }: { name: string; onClose(): void }) {
  const navigate = useNavigate();
  const [typed, setTyped] = useState("");
  const work = useChange(async (send) => {
    await send(`/api/connectors/${encodeURIComponent(name)}/delete`, { typed });
    await navigate({ to: "/connect", search: {} });
  });
  return (
    <DialogForm
      title={`Delete ${name}`}
      action="Delete it"
      isDanger
      isIncomplete={typed !== name}
      work={work}
      onClose={onClose}
    >
      <p>
        The offsets of a source connector are kept, so a new connector with the same name continues from them. Type the
        name to confirm.
      </p>
      <label className="field">
        <span>Name</span>
        <input value={typed} onChange={(event) => setTyped(event.target.value)} autoComplete="off" />
      </label>
      <EquivalentRequest service="connect" method="DELETE" path={restPath(name)} />
    </DialogForm>
  );
}
