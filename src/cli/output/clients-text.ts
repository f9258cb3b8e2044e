import type { ClientsReport } from "../../admin/clients/client-reports.ts";
import { counted, table } from "./output.ts";

export function clientsText({ clients, unreportedBrokers }: ClientsReport): string {
  const risky = clients.filter(({ risks }) => risks.length > 0).length;
  const hasUsers = clients.some(({ user }) => user !== "User:ANONYMOUS");
  const rows = clients.map(({ clientId, software, host, user, settings, risks }) => [
    ...[clientId, software, host, ...(hasUsers ? [user] : [])].map((text) => text || "-"),
    risks.map(({ kind }) => kind).join(", ") || "-",
    settings.join(", "),
  ]);
  const remedies = new Set(clients.flatMap(({ risks }) => risks.map(({ kind, message }) => `${kind}: ${message}`)));
  const brokers = `${unreportedBrokers.length === 1 ? "broker" : "brokers"} ${unreportedBrokers.join(", ")}`;
  return [
    `${counted(clients.length, "client")} found, ${risky} with risky settings.`,
    rows.length > 0 &&
      table(["client id", "software", "host", ...(hasUsers ? ["user"] : []), "risks", "settings"], rows),
    [...remedies].join("\n"),
    unreportedBrokers.length > 0 && `The clients of ${brokers} are unknown. Only running Holdfast brokers report them.`,
  ]
    .filter(Boolean)
    .join("\n\n");
}
