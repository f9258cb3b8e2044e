import type { LocalCluster } from "../../cluster/local-cluster.ts";
import { bootstrapServersOf } from "../../cluster/plan.ts";
import type { RunningCluster } from "../../cluster/running-cluster.ts";
import { type ClusterSecurity, clientPropertiesPath, clientSettings } from "../../cluster/security/cluster-security.ts";
import { ALLOWED_URLS, type OAuthSettings } from "../../cluster/security/oauth-clients.ts";
import { hostPortText } from "../../core/base/network-address.ts";
import { formatProperties } from "../../core/config/properties.ts";
import { bold, counted, dim } from "../output/output.ts";

/** The story kills a broker, and the others can replace it only if they are a majority. */
const BROKERS_FOR_STORY = 3;

/** Returns the text that `up` prints when the cluster is ready. */
export function banner(
  cluster: Pick<LocalCluster, "plan"> & Pick<RunningCluster, "engine">,
  consoleUrl: string | null,
  readyMs: number,
  registryUrls: readonly string[] = [],
  isConsoleReadOnly = false,
): string {
  const { plan } = cluster;
  const software = cluster.engine.name === "kafka" ? "Apache Kafka, started by Holdfast" : "Holdfast";
  const lines = [
    "",
    `  ${bold(software)}  ${counted(plan.brokers.length, "broker")}, ready in ${(readyMs / 1000).toFixed(2)} s`,
    "",
    `  Brokers      ${bold(bootstrapServersOf(plan))}`,
    `  Controllers  ${plan.brokers.map((broker) => `${plan.host}:${broker.controllerPort}`).join(",")}`,
  ];
  const http = plan.brokers
    .filter((broker) => broker.httpPort !== null)
    .map((broker) => `${plan.host}:${broker.httpPort}`);
  if (http.length > 0) lines.push(`  HTTP         ${http.join(",")}`);
  plan.advertise.forEach((listener, index) => {
    lines.push(
      `  Also         ${plan.brokers.map((broker) => hostPortText(listener.host, broker.advertisedPorts[index])).join(",")}`,
    );
  });
  if (registryUrls.length > 0) lines.push(`  Registry     ${registryUrls.join(",")}`);
  if (plan.security?.oauth) lines.push(`  Issuer       ${plan.security.oauth.issuer}`);
  if (consoleUrl !== null) lines.push(`  Console      ${bold(consoleUrl)}`);
  lines.push(`  Data         ${plan.ephemeral ? "temporary, deleted at exit" : plan.directory}`, "");
  if (plan.security) lines.push(...securityLines(plan.security));
  if (consoleUrl !== null && !isConsoleReadOnly && plan.brokers.length >= BROKERS_FOR_STORY)
    lines.push(
      `  New here? Open ${bold(consoleUrl)} in a browser, and press Enter there.`,
      "  A short story shows how a message survives a crash, and a course follows.",
      "",
    );
  if (process.stdin.isTTY)
    lines.push(
      dim("  Keys: h for help, o to open the console, q to quit."),
      dim("  To kill a broker, press its number and then k. Press r to restart it."),
      "",
    );
  return lines.join("\n");
}

/** Returns the settings that clients need, in a form that users can paste into their code. */
export function securityLines(security: ClusterSecurity): string[] {
  const { java, librdkafka, kafkajs, oauth } = clientSettings(security);
  const indented = (line: string): string => `    ${line}`;
  const { mechanism, username, password } = kafkajs.sasl;
  return [
    `  ${bold("Clients must use TLS and log in.")} Settings for Java, also in ${clientPropertiesPath(security)}:`,
    "",
    ...formatProperties(java).trimEnd().split("\n").map(indented),
    "",
    ...(oauth === undefined
      ? []
      : ["  Since Kafka 4.0, the JVM also needs:", "", `    -D${ALLOWED_URLS}=${oauth.tokenUrl}`, ""]),
    oauth === undefined
      ? "  For librdkafka (before 2.6.1, as in many builds of kcat, change the mechanism to PLAIN):"
      : "  For librdkafka (its builtin.features must include oidc):",
    "",
    // Unlike Java properties files, librdkafka's config files have no escape sequences.
    ...Object.entries(librdkafka).map(([name, value]) => indented(`${name}=${value}`)),
    "",
    "  For kafkajs:",
    "",
    `    ssl: { ca: [readFileSync(${JSON.stringify(librdkafka["ssl.ca.location"])}, "utf8")] },`,
    ...(oauth === undefined
      ? [`sasl: { mechanism: "${mechanism}", username: "${username}", password: "${password}" },`]
      : kafkajsOAuthLines(oauth)
    ).map(indented),
    "",
  ];
}

function kafkajsOAuthLines({ tokenUrl, clientId, clientSecret }: OAuthSettings): string[] {
  return [
    'sasl: { mechanism: "oauthbearer", oauthBearerProvider: async () => {',
    `  const form = { grant_type: "client_credentials", client_id: "${clientId}", client_secret: "${clientSecret}" };`,
    `  const response = await fetch("${tokenUrl}", { method: "POST", body: new URLSearchParams(form) });`,
    "  return { value: (await response.json()).access_token };",
    "} },",
  ];
}
