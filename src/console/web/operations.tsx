import { QueryCache, QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { type ComponentType, Fragment, useContext } from "react";
import { isOutage } from "../outage";
import { count } from "../units";
import { SignOut } from "./access/sign-out";
import { LateFailure } from "./changes/late-failure";
import { useIncidents } from "./incidents/incidents";
import { ApiError, isDenial } from "./ui/api";
import { backend } from "./ui/backend";
import { CHOSEN_CLUSTER, openCluster } from "./ui/chosen-cluster";
import { QueryClientContext } from "./ui/query-client";
import { useSearchKey } from "./ui/search-key";
import { useStatus } from "./ui/status";
import { saveTheme, useTheme } from "./ui/theme";

// Parts shared by every page except the first: polling, the end of the header, and the footer.

/** Returns a client whose failed queries keep their data, or get the last that the server knows. A denial erases it. */
function createQueryClient(): QueryClient {
  const queryCache = new QueryCache({
    onError(error, query) {
      if (isDenial(error)) return query.setState({ data: undefined });
      if (!(error instanceof ApiError) || error.similar !== undefined) return;
      const { lastKnown } = error;
      if (lastKnown !== undefined && query.state.data === undefined && !backend.isInPage)
        query.setState({ data: lastKnown.value, dataUpdatedAt: lastKnown.at });
      if (query.state.data !== undefined) error.shownFrom = query.state.dataUpdatedAt;
    },
  });
  const client = new QueryClient({
    queryCache,
    defaultOptions: { queries: { retry: false, refetchOnWindowFocus: false } },
  });
  // No page polls what was denied, because each denial is a line in the audit log.
  const withDefaults = client.defaultQueryOptions.bind(client);
  client.defaultQueryOptions = (given) => {
    const options = withDefaults(given);
    const { refetchInterval: interval } = options;
    if (options === given || !interval) return options;
    options.refetchInterval = (query) =>
      !isDenial(query.state.error) && (typeof interval === "function" ? interval(query) : interval);
    return options;
  };
  return client;
}

/** Gives a component access to the pages' query client. */
export function withQueryClient<Props extends object>(Component: ComponentType<Props>): ComponentType<Props> {
  return function WithQueryClient(props: Props) {
    const shared = useContext(QueryClientContext);
    shared.client ??= createQueryClient();
    return (
      <QueryClientProvider client={shared.client}>
        <Component {...props} />
      </QueryClientProvider>
    );
  };
}

/** Shows the cluster's state, and the number of incidents, which takes the place of "Healthy". */
function Health() {
  const status = useStatus();
  const { incidents, isPending, error } = useIncidents();
  const found = status.data?.status;
  const [health, label] = status.isError
    ? [
        "lost",
        status.error instanceof ApiError && status.error.code === "ISSUER_UNAVAILABLE" ? "Issuer lost" : "Console lost",
      ]
    : found === undefined || (found?.healthy && isPending)
      ? ["unknown", "…"]
      : isOutage(found)
        ? ["lost", "Outage"]
        : found?.healthy
          ? ["good", error === null ? "Healthy" : "Brokers healthy"]
          : ["bad", "Degraded"];
  const hasIncidents = incidents.length > 0 && !status.isError;
  return (
    <>
      {health === "good" && hasIncidents ? null : (
        <span className={`health is-${health}`} title={found?.health ?? status.data?.problem ?? ""}>
          <i aria-hidden="true" />
          {label}
        </span>
      )}
      {hasIncidents ? (
        <Link to="/overview" search={{}} className="incident-count" title="Applications are in trouble">
          <span aria-hidden="true">! </span>
          {count(incidents.length)} <span className="noun">{incidents.length === 1 ? "incident" : "incidents"}</span>
        </Link>
      ) : null}
    </>
  );
}

export const HeaderEnd = withQueryClient(() => {
  useSearchKey();
  const theme = useTheme();
  const status = useStatus(3000);
  const clusters = status.data?.clusters ?? [];
  return (
    <>
      {clusters.length > 1 ? (
        <select
          aria-label="Cluster"
          value={CHOSEN_CLUSTER ?? clusters[0]}
          onChange={(event) => openCluster(event.target.value)}
        >
          {clusters.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      ) : clusters.length === 1 ? (
        <b className="small">{clusters[0]}</b>
      ) : null}
      {status.data?.readOnly ? <span className="tag">Read-only</span> : null}
      <Health />
      <button type="button" className="quiet" onClick={() => saveTheme(theme === "dark" ? "light" : "dark")}>
        {theme === "dark" ? "Light" : "Dark"}
      </button>
      <SignOut />
    </>
  );
});

/** Warns on other pages than Overview that their leaders and ISRs prove nothing. */
export const FrozenMetadata = withQueryClient(() =>
  useStatus().data?.status?.hasController === false ? (
    <p className="note is-red frozen">
      <strong>There is no controller,</strong> so leaders and in-sync replicas may be outdated, and groups may be
      missing. <Link to="/overview">See what broke</Link>
    </p>
  ) : null,
);

export const Footer = withQueryClient(() => {
  const status = useStatus(3000);
  return (
    <footer className="foot">
      <LateFailure />
      <span>Holdfast implements Apache Kafka's protocol; it is not endorsed by the Apache Software Foundation.</span>
      {backend.isInPage ? null : (
        <span>
          For experiments that you would not run on a real cluster: <a href="/tab/">three brokers within a page</a>.
        </span>
      )}
      <span>
        <Link to="/glossary">Glossary of Kafka's terms</Link>
      </span>
      <span>
        {status.data?.bootstrapServers.split(/(?<=,)/).map((address, index) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: addresses may repeat, and never move
          <Fragment key={index}>
            {address}
            <wbr />
          </Fragment>
        ))}
      </span>
    </footer>
  );
});
